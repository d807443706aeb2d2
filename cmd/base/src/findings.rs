//! Findings as text for people, in 80 columns.

use client::diagnosis::Finding;

use crate::output::{Block, escaped_line};

const COLUMNS: usize = 80;
/// The findings of one rule, and the facts of one finding, that are shown unless all are wanted.
const SHOWN_MAX: usize = 5;
/// The column at which the text of a finding starts.
const INDENT: usize = 10;

/// Returns text in lines of at most 80 columns. The first starts with `label`, and the others are indented as far.
pub fn wrapped(label: &str, text: &str) -> String {
    let indent = label.chars().count();
    let mut lines = label.to_owned();
    let mut column = indent;
    for word in escaped_line(text).split_whitespace() {
        let length = word.chars().count();
        if column > indent && column + 1 + length > COLUMNS {
            lines += &format!("\n{:indent$}", "");
            column = indent;
        } else if column > indent {
            lines.push(' ');
            column += 1;
        }
        lines += word;
        column += length;
    }
    lines + "\n"
}

/// Returns a paragraph for each finding. Unless `is_complete`, it only counts the rest of many of a kind.
pub fn blocks(findings: &[Finding], is_complete: bool) -> Vec<Block> {
    let shown = if is_complete { usize::MAX } else { SHOWN_MAX };
    let labelled = |label: &str, text: &str| wrapped(&format!("{label:INDENT$}"), text);
    let fact = |text: &str| wrapped(&format!("{:INDENT$}- ", ""), text);
    let mut blocks = Vec::new();
    for alike in findings.chunk_by(|a, b| (a.severity, a.rule) == (b.severity, b.rule)) {
        for finding in alike.iter().take(shown) {
            let mut text = labelled(&finding.severity.name().to_uppercase(), &finding.summary);
            text.extend(finding.evidence.iter().take(shown).map(|text| fact(text)));
            if finding.evidence.len() > shown {
                text += &fact(&format!("and {} more", finding.evidence.len() - shown));
            }
            if !finding.advice.is_empty() {
                text += &labelled("", &finding.advice);
            }
            if !finding.command.is_empty() {
                // In one line, so that it can be pasted.
                text += &format!("{:INDENT$}{}\n", "    Next:", escaped_line(&finding.command));
            }
            blocks.push(Block::Text(text));
        }
        if alike.len() > shown {
            let more = format!("and {} more of this kind; -o json lists all", alike.len() - shown);
            blocks.push(Block::Text(labelled("", &more)));
        }
    }
    blocks
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_fit_and_have_no_control_characters() {
        let text = wrapped("WARNING   ", &"näme\u{1b}[31m ".repeat(30));
        assert!(text.lines().all(|line| line.chars().count() <= COLUMNS && !line.contains('\u{1b}')), "{text}");
        assert!(text.lines().skip(1).all(|line| line.starts_with("          n")), "{text}");
        assert_eq!(text.matches("näme").count(), 30);
    }
}
