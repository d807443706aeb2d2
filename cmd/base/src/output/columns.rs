//! Describes each column of a table once: its heading, its cells, and the `--sort` values that order rows by it.
//!
//! There are about a hundred types of rows. So that the program does not have this code a hundred times, a column knows
//! rows only by their position.

use std::cmp::Ordering;

use super::escaped_line;
use super::permutation::Permutation;
use super::table::{Block, Heading, Table};
use crate::quantity;

/// The columns of a table of `rows`, from left to right. `Order` is the type of the command's `--sort`.
///
/// [`minor`](Self::minor), [`only_if`](Self::only_if) and the `sorts_` methods apply to the column before them.
pub struct Columns<'a, Row, Order = ()> {
    rows: &'a [Row],
    list: ColumnList<'a>,
    orders: Vec<(Order, Sorting<'a>)>,
}

#[derive(Default)]
struct ColumnList<'a> {
    columns: Vec<Column<'a>>,
    is_raw: bool,
    unknown: &'static str,
}

struct Column<'a> {
    heading: Heading,
    is_shown: bool,
    cells: Cells<'a>,
}

enum Cells<'a> {
    Text(Box<dyn Fn(usize) -> String + 'a>),
    Lines(Box<dyn Fn(usize) -> Vec<String> + 'a>),
    Quantity { value: Box<dyn Fn(usize) -> Option<u64> + 'a>, format: fn(u64) -> String },
}

enum Sorting<'a> {
    Column(usize),
    Comparison(Box<dyn Fn(usize, usize) -> Ordering + 'a>),
}

impl<'a, Row> Columns<'a, Row> {
    /// Starts a table without a choice of orders.
    pub fn of(rows: &'a [Row]) -> Self {
        Self::sortable(rows)
    }
}

impl<'a, Row, Order: PartialEq> Columns<'a, Row, Order> {
    pub fn sortable(rows: &'a [Row]) -> Self {
        Self { rows, list: ColumnList::default(), orders: Vec::new() }
    }

    /// Adds a column that is aligned to the left.
    pub fn text<T: ToString + 'a>(mut self, heading: &str, cell: impl Fn(&'a Row) -> T + 'a) -> Self {
        let rows = self.rows;
        self.list.add(Heading::text(heading), Cells::Text(Box::new(move |at| cell(&rows[at]).to_string())));
        self
    }

    /// Adds a column that is aligned to the right.
    pub fn number<T: ToString + 'a>(mut self, heading: &str, cell: impl Fn(&'a Row) -> T + 'a) -> Self {
        let rows = self.rows;
        self.list.add(Heading::number(heading), Cells::Text(Box::new(move |at| cell(&rows[at]).to_string())));
        self
    }

    /// Adds a column whose cells have several lines.
    pub fn lines(mut self, heading: &str, cell: impl Fn(&'a Row) -> Vec<String> + 'a) -> Self {
        let rows = self.rows;
        self.list.add(Heading::text(heading), Cells::Lines(Box::new(move |at| cell(&rows[at]))));
        self
    }

    /// Adds a column of counts, such as `1,234`. The cell of `None` is empty.
    pub fn count<N: Into<Option<u64>> + 'a>(self, heading: &str, value: impl Fn(&'a Row) -> N + 'a) -> Self {
        let rows = self.rows;
        self.quantity(heading, Box::new(move |at| value(&rows[at]).into()), quantity::count)
    }

    /// Adds a column of sizes, such as `1.5 KiB`. The cell of `None` is empty.
    pub fn bytes<N: Into<Option<u64>> + 'a>(self, heading: &str, value: impl Fn(&'a Row) -> N + 'a) -> Self {
        let rows = self.rows;
        self.quantity(heading, Box::new(move |at| value(&rows[at]).into()), quantity::bytes)
    }

    /// Adds a column of plain numbers that sorts as counts do.
    pub fn integer(self, heading: &str, value: impl Fn(&'a Row) -> u64 + 'a) -> Self {
        let rows = self.rows;
        self.quantity(heading, Box::new(move |at| Some(value(&rows[at]))), |value| value.to_string())
    }

    fn quantity(
        mut self,
        heading: &str,
        value: Box<dyn Fn(usize) -> Option<u64> + 'a>,
        format: fn(u64) -> String,
    ) -> Self {
        self.list.add(Heading::number(heading), Cells::Quantity { value, format });
        self
    }

    /// Lets the column be left out where there is no room for all of them; the rightmost one goes first.
    pub fn minor(mut self) -> Self {
        self.list.last().heading.is_minor = true;
        self
    }

    pub fn only_if(mut self, is_shown: bool) -> Self {
        self.list.last().is_shown = is_shown;
        self
    }

    /// Lets `order` sort by the column: counts and sizes largest first, other cells from A to Z.
    pub fn sorts_as(mut self, order: Order) -> Self {
        self.orders.push((order, Sorting::Column(self.list.columns.len() - 1)));
        self
    }

    /// As [`Self::sorts_as`], where the cells do not give the order.
    pub fn sorts_by(mut self, order: Order, compare: impl Fn(&Row, &Row) -> Ordering + 'a) -> Self {
        let rows = self.rows;
        self.orders.push((order, Sorting::Comparison(Box::new(move |a, b| compare(&rows[a], &rows[b])))));
        self
    }

    /// Shows all counts and sizes as plain numbers.
    pub fn raw_if(mut self, is_raw: bool) -> Self {
        self.list.is_raw = is_raw;
        self
    }

    /// Shows `text` for all counts and sizes that are `None`.
    pub fn unknown_as(mut self, text: &'static str) -> Self {
        self.list.unknown = text;
        self
    }

    /// Returns the rows' positions in this order. Equal rows keep theirs.
    pub fn order(self, order: Order) -> Permutation {
        let sorting = self.orders.iter().find(|(known, _)| *known == order).map(|(_, sorting)| sorting);
        self.list.order(self.rows.len(), sorting)
    }

    /// Makes the table, under a title.
    pub fn titled(self, title: impl Into<String>) -> Block {
        self.list.fill(self.rows.len(), Some(title.into()))
    }

    /// Makes the table.
    pub fn untitled(self) -> Block {
        self.list.fill(self.rows.len(), None)
    }
}

impl<'a> ColumnList<'a> {
    #[inline(never)]
    fn add(&mut self, heading: Heading, cells: Cells<'a>) {
        self.columns.push(Column { heading, is_shown: true, cells });
    }

    fn last(&mut self) -> &mut Column<'a> {
        self.columns.last_mut().expect("it follows a column")
    }

    fn order(&self, len: usize, sorting: Option<&Sorting<'a>>) -> Permutation {
        debug_assert!(sorting.is_some(), "every order belongs to a column");
        match sorting {
            None => Permutation::sorted(len, &|_, _| Ordering::Equal),
            Some(Sorting::Comparison(compare)) => Permutation::sorted(len, compare),
            Some(Sorting::Column(index)) => match &self.columns[*index].cells {
                Cells::Quantity { value, .. } => Permutation::sorted(len, &|a, b| value(b).cmp(&value(a))),
                Cells::Text(text) => alphabetical(len, text),
                Cells::Lines(lines) => alphabetical(len, &|at| lines(at).concat()),
            },
        }
    }

    fn fill(&self, len: usize, title: Option<String>) -> Block {
        let shown = || self.columns.iter().filter(|column| column.is_shown);
        let headings = shown().map(|column| column.heading.clone()).collect();
        let rows = (0..len).map(|at| shown().map(|column| self.cell(&column.cells, at)).collect()).collect();
        Block::Table(Table { title, columns: headings, rows })
    }

    fn cell(&self, cells: &Cells<'a>, at: usize) -> String {
        match cells {
            Cells::Text(text) => escaped_line(&text(at)),
            Cells::Lines(lines) => lines(at).iter().map(|line| escaped_line(line)).collect::<Vec<_>>().join("\n"),
            Cells::Quantity { value, format } => match value(at) {
                None => self.unknown.to_owned(),
                Some(value) if self.is_raw => value.to_string(),
                Some(value) => format(value),
            },
        }
    }
}

fn alphabetical(len: usize, text: &dyn Fn(usize) -> String) -> Permutation {
    let texts: Vec<String> = (0..len).map(text).collect();
    Permutation::sorted(len, &|a, b| texts[a].cmp(&texts[b]))
}

#[cfg(test)]
mod tests {
    use super::*;

    type Row = (&'static str, Option<u64>);
    const ROWS: [Row; 4] = [("c", Some(900)), ("a", None), ("dd", Some(2048)), ("b", Some(900))];

    fn columns(rows: &[Row]) -> Columns<'_, Row, &'static str> {
        Columns::sortable(rows)
            .text("Name", |row| row.0)
            .sorts_as("name")
            .sorts_by("length", |a: &Row, b: &Row| a.0.len().cmp(&b.0.len()))
            .count("Hidden", |_| 0)
            .only_if(false)
            .bytes("Size", |row| row.1)
            .sorts_as("size")
    }

    #[test]
    fn sizes_sort_by_their_value_and_equal_rows_keep_their_order() {
        let sorted = |order| {
            let mut rows = Vec::from(ROWS);
            columns(&rows).order(order).apply(&mut rows);
            Vec::from_iter(rows.into_iter().map(|row| row.0)).join(" ")
        };
        assert_eq!(["name", "size", "length"].map(sorted), ["a b c dd", "dd c b a", "c a b dd"]);
    }

    #[test]
    fn sizes_can_be_raw_or_unknown() {
        let text = columns(&ROWS).untitled().plain();
        assert!(
            text.contains("│ a    │         │") && text.contains("│ 2.0 KiB │") && !text.contains("Hidden"),
            "{text}"
        );
        let text = columns(&ROWS).raw_if(true).unknown_as("-").untitled().plain();
        assert!(text.contains("│ a    │    - │") && text.contains("│ 2048 │"), "{text}");
    }
}
