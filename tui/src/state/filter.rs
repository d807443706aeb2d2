//! Filters that narrow a list.
//!
//! A filter is words separated by spaces, all of which must hold. `text` must occur in one of the texts that people
//! look for, whatever its case; `!text` must not. `field=text`, `field!=text`, `field>number` and `field<number` look
//! at one field. The columns of a list say which fields it has.

use crate::columns::Names;

/// A parsed filter; the default lets everything pass.
#[derive(Clone, Debug, Default)]
pub(crate) struct Filter {
    text: String,
    terms: Vec<Term>,
}

/// One word of a filter.
#[derive(Clone, Debug)]
pub(crate) struct Term {
    /// `None` for all columns that are searched.
    pub(crate) field: Option<&'static str>,
    pub(crate) test: Test,
    /// Whether a row passes if the test holds, or if it does not.
    pub(crate) is_wanted: bool,
}

#[derive(Clone, Debug)]
pub(crate) enum Test {
    /// The text is in lower case.
    Contains(String),
    Above(f64),
    Below(f64),
}

impl Filter {
    /// Reads a filter. The error is a sentence for the user.
    pub(crate) fn parse(text: &str, names: Names) -> Result<Self, String> {
        let terms = text.split_whitespace().map(|word| parse_term(word, names)).collect::<Result<_, _>>()?;
        Ok(Self { text: text.trim().to_owned(), terms })
    }

    /// The filter as it was typed.
    pub(crate) fn text(&self) -> &str {
        &self.text
    }

    pub(crate) fn terms(&self) -> &[Term] {
        &self.terms
    }
}

impl Test {
    pub(crate) fn holds_for_text(&self, text: &str) -> bool {
        matches!(self, Self::Contains(part) if text.to_lowercase().contains(part))
    }

    pub(crate) fn holds_for_number(&self, number: f64) -> bool {
        match self {
            Self::Contains(_) => false,
            Self::Above(limit) => number > *limit,
            Self::Below(limit) => number < *limit,
        }
    }
}

fn parse_term(word: &str, names: Names) -> Result<Term, String> {
    let Some(at) = word.find(['=', '<', '>']) else {
        let (text, is_wanted) = word.strip_prefix('!').map_or((word, true), |rest| (rest, false));
        return Ok(Term { field: None, test: Test::Contains(text.to_lowercase()), is_wanted });
    };
    let (left, right) = word.split_at(at);
    let value = right.get(1..).unwrap_or_default();
    if right.starts_with('=') {
        let (name, is_wanted) = left.strip_suffix('!').map_or((left, true), |rest| (rest, false));
        let field = field_named("text", name, names.texts)?;
        return Ok(Term { field: Some(field), test: Test::Contains(value.to_lowercase()), is_wanted });
    }
    let field = field_named("number", left, names.numbers)?;
    let limit = parse_number(value).ok_or_else(|| format!("`{value}` is not a number"))?;
    let test = if right.starts_with('>') { Test::Above(limit) } else { Test::Below(limit) };
    Ok(Term { field: Some(field), test, is_wanted: true })
}

fn field_named(kind: &str, name: &str, known: &[&'static str]) -> Result<&'static str, String> {
    let field = known.iter().copied().find(|field| *field == name);
    field.ok_or_else(|| format!("unknown {kind} field `{name}`; use one of {}", known.join(", ")))
}

/// A plain number, a percentage, or a size or count with a unit (powers of 1024).
#[allow(clippy::cast_precision_loss, reason = "typed by a person")]
fn parse_number(text: &str) -> Option<f64> {
    let plain = text.trim_end_matches('%').parse::<f64>().ok().filter(|number| number.is_finite());
    plain.or_else(|| human_input::size(text).ok().map(|size| size as f64))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::columns::{Listed, filtered};
    use crate::state::board::Row;
    use crate::state::connection::{Client, Connection};
    use crate::{App, Options};

    fn row() -> Row {
        Row {
            connection: Connection {
                cid: 7,
                ip: "10.0.0.1".to_owned(),
                port: 4000,
                pending_bytes: 2048,
                account: "ORDERS".to_owned(),
                client: Client { name: "Billing".to_owned(), lang: "go".to_owned(), ..Client::default() },
                subjects: vec!["orders.*".to_owned()],
                ..Connection::default()
            },
            rates: None,
        }
    }

    fn matches(text: &str) -> bool {
        let app = App::new(&Options::default(), String::new()).expect("it has no filter");
        !filtered(&app, &[row()], &parse(text).expect("the filter is well formed")).is_empty()
    }

    fn parse(text: &str) -> Result<Filter, String> {
        Filter::parse(text, Row::NAMES)
    }

    #[test]
    fn words_must_all_hold() {
        assert!(matches(""));
        assert!(matches("bill ORDERS"));
        assert!(!matches("bill python"));
        assert!(matches("!python 10.0.0"));
        assert!(!matches("!go"));
    }

    #[test]
    fn fields_are_compared() {
        assert!(matches("name=billing subject=orders pending>1k cid<8"));
        assert!(matches("pending>1.5k pending>1KB pending<2.5KiB pending>2,000 cid<7.5 cid<25%"));
        assert!(!matches("pending>2k"));
        assert!(!matches("name!=billing"));
        assert!(matches("lang!=rust"));
    }

    #[test]
    fn unknown_fields_and_numbers_are_explained() {
        assert!(parse("colour=red").expect_err("no such field").contains("`colour`"));
        assert!(parse("pending>lots").expect_err("no number").contains("`lots`"));
        assert!(parse("name>3").expect_err("a text field").contains("`name`"));
        assert!(parse("cid>").is_err());
    }
}
