//! Finds the places where valid YAML or JSON loses a part of what its author wrote.
//!
//! The parsed value no longer shows them, so this reads the events of the parser, which have the spelling and the position.
//! What can also be meant, such as a comment, only gets a warning, so that such files keep working.
//!
//! Source: YAML 1.2.2, chapters 6.6 (comments), 6.9 (tags and anchors), 7.3.3 (plain style), 7.4 (flow collections).

use std::collections::{BTreeMap, BTreeSet};

use serde_saphyr::granit_parser::{Event, Parser, Span, StructureStyle};

use crate::settings::{self, Holds};

/// A map or list that is being read.
struct Collection<'a> {
    is_map: bool,
    is_flow: bool,
    /// The setting that it is the value of; a list passes its name on to its items.
    name: String,
    keys: BTreeSet<String>,
    /// The key whose value comes next.
    key: Option<Scalar<'a>>,
}

/// A key or a value. The default stands for an alias, a map or a list.
#[derive(Default)]
struct Scalar<'a> {
    text: String,
    /// Whether it has no quotes, and is no block of lines.
    is_plain: bool,
    line: usize,
    written: &'a str,
    /// The rest of the document.
    after: &'a str,
}

impl Scalar<'_> {
    /// The parser reports a missing value as `~`.
    fn is_omitted(&self) -> bool {
        self.is_plain && self.text == "~" && self.written != "~"
    }
}

/// Checks a document that was parsed without an error, and returns the warnings.
///
/// # Errors
/// A sentence with the line, what would be lost, and what to write instead.
pub(crate) fn check(text: &str) -> Result<Vec<String>, String> {
    let mut warnings = Vec::new();
    let mut open: Vec<Collection<'_>> = Vec::new();
    // The lines of the texts that start with an anchor to which no alias refers yet.
    let mut unused_anchors = BTreeMap::new();
    // JSON has a few forms that this parser rejects. The check ends there.
    for (event, span) in Parser::new_from_str(text).map_while(Result::ok) {
        let line = span.start.line();
        if let Some(tag) = event.tag().filter(|tag| !tag.is_yaml_core_schema()) {
            let tag = tag.original();
            return Err(format!("line {line}: YAML drops {tag}, which it reads as a tag; put the value in quotes"));
        }
        if matches!(event, Event::MappingEnd { .. } | Event::SequenceEnd { .. }) {
            open.pop();
        }
        if !event.is_node() {
            continue;
        }
        if let Some(anchor) = event.alias_id() {
            unused_anchors.remove(&anchor);
        }
        let mut name = String::new();
        if let Some(parent) = open.last_mut() {
            name = parent.add(scalar(&event, &span, text), &mut warnings)?;
            let is_text = event.scalar().is_some() && parent.holds(&name) == Holds::Text;
            unused_anchors.extend(event.anchor_id().filter(|_| is_text).map(|anchor| (anchor, line)));
        }
        if let Event::MappingStart { style, .. } | Event::SequenceStart { style, .. } = &event {
            open.push(Collection {
                is_map: matches!(event, Event::MappingStart { .. }),
                is_flow: *style == StructureStyle::Flow,
                name,
                keys: BTreeSet::new(),
                key: None,
            });
        }
    }
    for line in unused_anchors.values() {
        warnings.push(format!("line {line}: YAML drops the word after &, an unused anchor; put the value in quotes"));
    }
    Ok(warnings)
}

fn scalar<'a>(event: &Event<'_>, span: &Span, document: &'a str) -> Scalar<'a> {
    let Some((text, style)) = event.scalar() else { return Scalar::default() };
    let range = span.byte_range().unwrap_or_default();
    Scalar {
        text: text.to_owned(),
        is_plain: style.is_plain(),
        line: span.start.line(),
        after: document.get(range.end..).unwrap_or_default(),
        written: document.get(range).unwrap_or_default(),
    }
}

impl<'a> Collection<'a> {
    /// Takes the next key, value or item. Returns the setting that a value or item belongs to.
    fn add(&mut self, node: Scalar<'a>, warnings: &mut Vec<String>) -> Result<String, String> {
        if !self.is_map {
            if node.is_omitted() {
                return Err(format!("line {}: the list {} has an empty entry", node.line, self.name));
            }
            warnings.extend(check_plain(&node, self.holds(&self.name))?);
            return Ok(self.name.clone());
        }
        let Some(key) = self.key.take() else {
            if !["", "<<"].contains(&node.text.as_str()) && !self.keys.insert(node.text.clone()) {
                warnings.push(format!("line {}: {:?} is given twice, and the last one counts", node.line, node.text));
            }
            self.key = Some(node);
            return Ok(String::new());
        };
        if node.is_omitted() {
            warnings.extend(self.check_omitted(&key)?);
        } else {
            warnings.extend(check_plain(&node, self.holds(&key.text))?);
        }
        Ok(key.text)
    }

    fn holds(&self, name: &str) -> Holds {
        if self.is_map && self.name.eq_ignore_ascii_case("metadata") { Holds::Text } else { settings::holds(name) }
    }

    /// A setting without a value is reset, as when the variable of a template is not set. Returns the warning.
    ///
    /// It is an error where a stream would lose its subjects or replicas, or a consumer its filter.
    fn check_omitted(&self, key: &Scalar<'_>) -> Result<Option<String>, String> {
        let Scalar { text, line, .. } = key;
        let holds = self.holds(text);
        match key.after.trim_start().strip_prefix(':') {
            None if self.is_flow => Err(format!(
                "line {line}: YAML reads {text:?} as a key without a value; inside {{ }}, put a value with a comma in quotes, \
                 and a space after each colon"
            )),
            _ if holds == Holds::Other => Ok(None),
            _ if holds == Holds::Names || text.to_lowercase().ends_with("replicas") => {
                Err(format!("line {line}: {text} has no value; give it one, or remove it"))
            }
            Some(after) if starts_comment_with_word(after) => Ok(Some(cut_by_comment(*line))),
            Some(_) | None => {
                Ok(Some(format!("line {line}: {text} has no value, so it is reset; give it one, or remove it")))
            }
        }
    }
}

/// Checks that a value without quotes is read as it is written. Returns the warning.
fn check_plain(value: &Scalar<'_>, holds: Holds) -> Result<Option<String>, String> {
    let Scalar { text, line, .. } = value;
    if !value.is_plain || !matches!(holds, Holds::Text | Holds::Names) {
        return Ok(None);
    }
    if holds == Holds::Text && starts_comment_with_word(value.after) {
        return Ok(Some(cut_by_comment(*line)));
    }
    if holds == Holds::Names && value.written.lines().skip(1).any(|next| next.trim_start().starts_with("- ")) {
        return Err(format!("line {line}: the next entry is indented more, so YAML joins it to this one"));
    }
    Ok(respelled(text).map(|read| format!("line {line}: YAML reads {text} as {read}; put it in quotes")))
}

/// Whether the line continues as in `issue #5` or `color: #fff`. A comment usually has a space after its `#`.
fn starts_comment_with_word(after: &str) -> bool {
    let comment = after.trim_start_matches([' ', '\t']).strip_prefix('#');
    comment.is_some_and(|comment| comment.starts_with(char::is_alphanumeric))
}

fn cut_by_comment(line: usize) -> String {
    format!(
        "line {line}: YAML drops # and the rest of the line; put the value in quotes, or a space after the # of a comment"
    )
}

/// Returns the text of a number or flag if it is not the written one: `+49` is 49, and `0x1F` is 31.
fn respelled(text: &str) -> Option<String> {
    let is_flag = text.eq_ignore_ascii_case("true") || text.eq_ignore_ascii_case("false");
    if !is_flag && !text.starts_with(|first: char| first.is_ascii_digit() || matches!(first, '+' | '-' | '.')) {
        return None;
    }
    let value = crate::document::yaml(text).ok().filter(|value| value.is_number() || value.is_boolean())?;
    Some(value.to_string()).filter(|read| read != text)
}

#[cfg(test)]
mod tests {
    use super::check;
    use crate::document::parse;

    #[test]
    fn what_would_be_lost_is_an_error() {
        for (text, wanted) in [
            ("name: ä\nmetadata: {nats-rs.dead_letter: max_deliver,term}", "line 2: YAML reads \"term\" as a key"),
            ("metadata: {nats-rs.order_by: 2,3, b: c}", "reads \"3\" as a key"),
            ("metadata: {a:b}", "reads \"a:b\" as a key"),
            ("sources: [{name: A, filter_subject: a,b}]", "reads \"b\" as a key"),
            ("placement: {cluster: a,tags}", "reads \"tags\" as a key"),
            ("streams:\n- name: S\n  numReplicas:\n  storage: file", "line 3: numReplicas has no value"),
            ("filter_subject: # later", "filter_subject has no value"),
            ("subjects:\n  - a\n  -\n  - b", "subjects has an empty entry"),
            ("subjects:\n  - a\n   - b", "line 2: the next entry is indented more"),
            ("description: !important orders", "drops !important"),
            ("subjects: !Ref [a]", "drops !Ref"),
        ] {
            let problem = parse(text).expect_err(text);
            assert!(problem.contains(wanted), "{text:?}: {problem}");
        }
    }

    #[test]
    fn what_can_be_meant_gets_a_warning() {
        for (text, wanted) in [
            ("streams:\n- name: S\n  maxAge:\n  storage: file", "line 3: maxAge has no value"),
            ("metadata: {a: }", "a has no value"),
            ("description: Fixes issue #5", "drops #"),
            ("metadata:\n  color: #fff", "line 2: YAML drops #"),
            ("description: &co ltd", "unused anchor"),
            ("metadata: {phone: +4912345}", "reads +4912345 as 4912345"),
            ("metadata: {version: 1.10}", "reads 1.10 as 1.1"),
            ("name: 2024_01", "reads 2024_01 as 202401"),
            ("metadata: {1: a, \"1\": b}", "\"1\" is given twice"),
            ("{\"max_msgs\": 1,\n \"max_msgs\": 2}", "line 2: \"max_msgs\" is given twice"),
        ] {
            let warnings = check(text).expect(text);
            assert!(warnings.concat().contains(wanted), "{text:?}: {warnings:?}");
        }
    }

    #[test]
    fn what_is_read_as_written_passes() {
        for text in [
            "metadata: {a: \"x,y\", b: '#5', c: 007, d: 12, e: true, f: 1.2.3, g: a#b, h: \"\"}",
            "description: orders # a comment\nmax_age: 1h #a comment\nmax_msgs: 1_000\nsubjects: null\nmirror: ~",
            "description: two\n  - lines\nsubjects: a,\n  b",
            "description: &text a\nmetadata: {b: *text, c: !!str 1}\nplacement: &unused {cluster: c}",
            "streams:\n- &first {name: A, storage: file}\n- <<: *first\n  name: B\n  consumers:\n  metadata:\nkv:",
            "{\"description\": \"\\ud83d\\ude00\", \"sources\": [{\"name\": \"A\"}, {\"name\": \"B\"}]}",
        ] {
            assert!(parse(text).is_ok(), "{text:?}: {:?}", parse(text));
            assert_eq!(check(text), Ok(Vec::new()), "{text:?}");
        }
    }
}
