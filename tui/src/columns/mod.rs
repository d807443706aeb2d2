//! The columns of the lists. One [`Column`] has the title, the cells, the order and the filter field of a value, for the
//! screens and for snapshots.

mod connections;
mod consumers;
mod groups;
mod servers;
mod streams;

use std::cmp::Ordering;

use client::survey::RaftGroup;

use crate::format;
use crate::state::app::{App, Screen};
use crate::state::assets::{ConsumerRow, StreamRow};
use crate::state::board::Row;
use crate::state::filter::{Filter, Test};
use crate::state::servers::ServerRow;
use crate::view::FilledColumn;

/// The row of a list.
pub(crate) trait Listed: Sized + 'static {
    /// From left to right.
    const COLUMNS: &'static [Column<Self>];
    const NAMES: Names;

    /// Orders rows that are equal in the sorted column, so that they keep their places from sample to sample.
    fn break_tie(&self, other: &Self) -> Ordering;

    /// Whether only the columns that are [`Column::known_offline`] have a value.
    fn is_offline(&self) -> bool {
        false
    }
}

/// The names that the columns of a list have, in the order in which help and errors list them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Names {
    /// The first one is the default.
    pub(crate) orders: &'static [&'static str],
    /// The fields of `field=text` in a filter.
    pub(crate) texts: &'static [&'static str],
    /// The fields of `field>number`.
    pub(crate) numbers: &'static [&'static str],
}

impl Names {
    pub(crate) const fn of(screen: Screen) -> Self {
        match screen {
            Screen::Overview | Screen::Connections => Row::NAMES,
            Screen::Streams => StreamRow::NAMES,
            Screen::Consumers => ConsumerRow::NAMES,
            Screen::Servers => ServerRow::NAMES,
            Screen::Raft => RaftGroup::NAMES,
        }
    }
}

type Cell<R> = fn(&App, &R) -> String;
type Comparison<R> = fn(&R, &R) -> Ordering;

/// One value of a row, with all that a list does with it.
pub(crate) struct Column<R> {
    title: &'static str,
    /// See [`FilledColumn::weight`].
    weight: u8,
    value: Value<R>,
    /// Replaces the text of `value` in cells.
    cell: Option<Cell<R>>,
    rate: Option<Rate<R>>,
    is_number: bool,
    reaches_edge: bool,
    is_known_offline: bool,
    /// It is given the rows that are drawn.
    is_shown: fn(&App, &[&R]) -> bool,
    order: Option<&'static str>,
    /// Replaces the order of `value`.
    comparison: Option<Comparison<R>>,
    fields: &'static [&'static str],
    is_searched: bool,
}

/// What is shown, sorted and filtered. Numbers come with their format, which is also given `is_raw`.
enum Value<R> {
    Text(fn(&R) -> &str),
    Computed(Cell<R>),
    Integer(fn(&R) -> u64, fn(u64, bool) -> String),
    /// `None` has an empty cell, and is sorted and filtered as zero.
    Real(fn(&R) -> Option<f64>, fn(f64, bool) -> String),
}

/// What an integer column shows while the user has chosen rates.
struct Rate<R> {
    title: &'static str,
    value: fn(&R) -> Option<f64>,
}

impl<R> Column<R> {
    const fn new(title: &'static str, weight: u8, value: Value<R>) -> Self {
        Self {
            title,
            weight,
            is_number: matches!(value, Value::Integer(..) | Value::Real(..)),
            value,
            cell: None,
            rate: None,
            reaches_edge: false,
            is_known_offline: false,
            is_shown: |_, _| true,
            order: None,
            comparison: None,
            fields: &[],
            is_searched: false,
        }
    }

    const fn text(title: &'static str, weight: u8, text: fn(&R) -> &str) -> Self {
        Self::new(title, weight, Value::Text(text))
    }

    const fn computed(title: &'static str, weight: u8, text: Cell<R>) -> Self {
        Self::new(title, weight, Value::Computed(text))
    }

    /// As [`Self::computed`], but aligned to the right.
    const fn figure(title: &'static str, weight: u8, text: Cell<R>) -> Self {
        Self { is_number: true, ..Self::computed(title, weight, text) }
    }

    /// A number that is never abbreviated.
    const fn integer(title: &'static str, weight: u8, value: fn(&R) -> u64) -> Self {
        Self::new(title, weight, Value::Integer(value, |value, _| value.to_string()))
    }

    const fn count(title: &'static str, weight: u8, value: fn(&R) -> u64) -> Self {
        Self::new(title, weight, Value::Integer(value, format::count))
    }

    const fn bytes(title: &'static str, weight: u8, value: fn(&R) -> u64) -> Self {
        Self::new(title, weight, Value::Integer(value, format::bytes))
    }

    const fn rate(title: &'static str, weight: u8, value: fn(&R) -> Option<f64>) -> Self {
        Self::new(title, weight, Value::Real(value, |rate, is_raw| format::count(format::whole(rate), is_raw)))
    }

    const fn byte_rate(title: &'static str, weight: u8, value: fn(&R) -> Option<f64>) -> Self {
        Self::new(title, weight, Value::Real(value, format::signed_bytes))
    }

    /// A value that can only be filtered or sorted by.
    const fn hidden(value: Value<R>) -> Self {
        Self::new("", 0, value).shown_if(|_, _| false)
    }

    /// An order that belongs to no column on the screen.
    const fn order(name: &'static str, comparison: Comparison<R>) -> Self {
        Self::hidden(Value::Text(|_| "")).sorts_by(name, comparison)
    }

    const fn shown_as(self, cell: Cell<R>) -> Self {
        Self { cell: Some(cell), ..self }
    }

    const fn shown_if(self, is_shown: fn(&App, &[&R]) -> bool) -> Self {
        Self { is_shown, ..self }
    }

    const fn with_rate(self, title: &'static str, value: fn(&R) -> Option<f64>) -> Self {
        Self { rate: Some(Rate { title, value }), ..self }
    }

    const fn reaching_edge(self) -> Self {
        Self { reaches_edge: true, ..self }
    }

    const fn known_offline(self) -> Self {
        Self { is_known_offline: true, ..self }
    }

    /// Names the order of the value: numbers largest first, texts from A to Z. Computed texts need [`Self::sorts_by`].
    const fn sorts_as(self, name: &'static str) -> Self {
        assert!(!matches!(self.value, Value::Computed(_)));
        Self { order: Some(name), ..self }
    }

    const fn sorts_by(self, name: &'static str, comparison: Comparison<R>) -> Self {
        Self { order: Some(name), comparison: Some(comparison), ..self }
    }

    /// Names the value in filters.
    const fn filters_as(self, fields: &'static [&'static str]) -> Self {
        Self { fields, ..self }
    }

    /// Lets the words of a filter that name no field look here.
    const fn searched(self) -> Self {
        Self { is_searched: true, ..self }
    }

    fn cell_of(&self, app: &App, row: &R) -> String {
        let settings = app.settings();
        match (self.cell, &self.value) {
            (Some(cell), _) | (None, &Value::Computed(cell)) => cell(app, row),
            (None, Value::Text(text)) => text(row).to_owned(),
            (None, Value::Integer(value, format)) => match &self.rate {
                Some(rate) if settings.has_rates => {
                    format(format::whole((rate.value)(row).unwrap_or(0.0)), settings.is_raw)
                }
                Some(_) | None => format(value(row), settings.is_raw),
            },
            (None, Value::Real(value, format)) => value(row).map_or_else(String::new, |it| format(it, settings.is_raw)),
        }
    }

    fn compare(&self, a: &R, b: &R) -> Ordering {
        match (self.comparison, &self.value) {
            (Some(comparison), _) => comparison(a, b),
            (None, Value::Text(text)) => text(a).cmp(text(b)),
            (None, Value::Integer(value, _)) => value(b).cmp(&value(a)),
            (None, Value::Real(value, _)) => value(b).unwrap_or(0.0).total_cmp(&value(a).unwrap_or(0.0)),
            (None, Value::Computed(_)) => Ordering::Equal,
        }
    }

    #[allow(clippy::cast_precision_loss, reason = "compared with what a person typed")]
    fn passes(&self, app: &App, row: &R, test: &Test) -> bool {
        match self.value {
            Value::Text(text) => test.holds_for_text(text(row)),
            Value::Computed(text) => test.holds_for_text(&text(app, row)),
            Value::Integer(value, _) => test.holds_for_number(value(row) as f64),
            Value::Real(value, _) => test.holds_for_number(value(row).unwrap_or(0.0)),
        }
    }
}

/// Returns the columns that are shown on the screen, with the cells of `rows`.
pub(crate) fn fill<R: Listed>(app: &App, rows: &[&R]) -> Vec<FilledColumn> {
    let mut filled = Vec::new();
    for column in R::COLUMNS.iter().filter(|column| (column.is_shown)(app, rows)) {
        let rate = column.rate.as_ref().filter(|_| app.settings().has_rates);
        let cell = |row: &&R| {
            if row.is_offline() && !column.is_known_offline { "-".to_owned() } else { column.cell_of(app, row) }
        };
        filled.push(FilledColumn {
            title: rate.map_or(column.title, |rate| rate.title),
            weight: column.weight,
            is_number: column.is_number,
            reaches_edge: column.reaches_edge,
            is_sorted: column.order == Some(app.sort_name()),
            texts: rows.iter().map(cell).collect(),
        });
    }
    filled
}

/// Returns the comparison of one of [`Names::orders`].
pub(crate) fn comparison<R: Listed>(order: &'static str) -> impl Fn(&R, &R) -> Ordering {
    let column = R::COLUMNS.iter().find(|column| column.order == Some(order));
    move |a, b| column.map_or(Ordering::Equal, |column| column.compare(a, b)).then_with(|| a.break_tie(b))
}

/// Returns the rows that pass `filter`.
pub(crate) fn filtered<'a, R: Listed>(app: &App, rows: &'a [R], filter: &Filter) -> Vec<&'a R> {
    let mut rows: Vec<&R> = rows.iter().collect();
    for term in filter.terms() {
        let is_meant = |column: &&Column<R>| term.field.map_or(column.is_searched, |it| column.fields.contains(&it));
        let columns: Vec<&Column<R>> = R::COLUMNS.iter().filter(is_meant).collect();
        rows.retain(|row| columns.iter().any(|column| column.passes(app, row, &term.test)) == term.is_wanted);
    }
    rows
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check_names<R: Listed>() {
        let sorted = |mut names: Vec<&'static str>| {
            names.sort_unstable();
            names
        };
        let fields = |of_numbers: bool| {
            let is_number = |column: &Column<R>| matches!(column.value, Value::Integer(..) | Value::Real(..));
            let columns = R::COLUMNS.iter().filter(|column| is_number(column) == of_numbers);
            sorted(columns.flat_map(|column| column.fields).copied().collect())
        };
        let orders = R::COLUMNS.iter().filter_map(|column| column.order).collect();
        assert_eq!(sorted(orders), sorted(R::NAMES.orders.to_vec()));
        assert_eq!(fields(false), sorted(R::NAMES.texts.to_vec()));
        assert_eq!(fields(true), sorted(R::NAMES.numbers.to_vec()));
    }

    #[test]
    fn every_name_belongs_to_exactly_one_column() {
        check_names::<Row>();
        check_names::<StreamRow>();
        check_names::<ConsumerRow>();
        check_names::<ServerRow>();
        check_names::<RaftGroup>();
    }
}
