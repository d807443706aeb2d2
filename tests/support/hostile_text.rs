//! Texts that try to leave their word in a protocol line, and a reader that notices it.
//!
//! Every ending has `LEAK` after the hostile byte, so a word that starts with it has left its place.

use serde_json::{Value, json};

use crate::Peer;

const ENDINGS: [&str; 6] = [" LEAK", "\tLEAK", "\rLEAK", "\nLEAK", "\0LEAK", " 0\r\n\r\nRMSG TWO LEAK"];

/// Copies of `value` in which one string or one key with a dot has a hostile ending. Equal strings change together, since names
/// must agree in several places.
///
/// In a sample, each string gets the ending with a whole line, and the strings take the other endings in turn.
pub fn hostile_variants(value: &Value) -> Vec<Value> {
    let json = value.to_string();
    let parts: Vec<&str> = json.split('"').collect();
    let is_chosen = |at: &usize| !parts[at + 1].starts_with(':') || parts[*at].contains('.');
    let mut texts: Vec<&str> = (1..parts.len()).step_by(2).filter(is_chosen).map(|at| parts[at]).collect();
    texts.sort_unstable();
    texts.dedup();
    let changed =
        |text: &str, ending: &str| json.replace(&format!("\"{text}\""), &json!(format!("{text}{ending}")).to_string());
    let mut all = Vec::new();
    for (number, text) in texts.iter().enumerate() {
        let [single_bytes @ .., whole_line] = ENDINGS;
        let sample = [single_bytes[number % single_bytes.len()], whole_line];
        let endings = if test_size::is_long() { &ENDINGS[..] } else { &sample };
        all.extend(endings.iter().map(|ending| changed(text, ending)));
    }
    all.into_iter().map(|json| serde_json::from_str(&json).expect("strings were replaced by strings")).collect()
}

/// Reads the messages before the one with the subject `end`, and returns their lines. The client's subscription IDs must begin
/// with 1.
///
/// # Panics
/// If a line has a word too many or a hostile byte, or is not that of a message.
pub fn read_strictly(peer: &mut Peer) -> Vec<String> {
    let mut lines = Vec::new();
    loop {
        let line = peer.read_until(b"\r\n").expect("a line");
        let line = String::from_utf8_lossy(&line[..line.len() - 2]).into_owned();
        let words: Vec<&str> = line.split(' ').collect();
        let numbers = match words[0] {
            "PING" | "INFO" => continue,
            "MSG" => 1,
            "HMSG" => 2,
            _ => panic!("a line of its own: {line:?}"),
        };
        assert!((3..=4).contains(&(words.len() - numbers)) && words[2].starts_with('1'), "{line:?}");
        assert!(!line.contains(['\t', '\r', '\n']) && !line.contains(" LEAK"), "{line:?}");
        let size: usize = words[words.len() - 1].parse().expect("a size");
        assert!(peer.read_exactly(size + 2).expect("a body").ends_with(b"\r\n"), "{line:?}");
        if words[1] == "end" {
            return lines;
        }
        lines.push(line);
    }
}
