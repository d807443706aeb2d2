//! New inputs from old ones, repeatably.
//!
//! Crates with private decoders include this file in their unit tests, so it depends only on `serde_json` and `test_size`.

use std::panic::{AssertUnwindSafe, catch_unwind};

use serde_json::Value;

/// Bytes of an input at the most.
const INPUT_MAX: usize = 12 * 1024;

/// Bytes that decoders compare with.
const NOTABLE: [u8; 12] = [0, 1, 0x7f, 0x80, 0xff, b' ', b'\r', b'\n', b'.', b'0', b'{', b'"'];

/// What replaces a value in a JSON document.
const NOTABLE_JSON: [&str; 14] = [
    "0",
    "1",
    "2",
    "-1",
    "9223372036854775807",
    "18446744073709551615",
    "null",
    "true",
    r#""""#,
    r#""S""#,
    r#""> *""#,
    "[]",
    "[1,1]",
    "{}",
];

/// Passes valid inputs to `judge`, and then mutations of them: `rounds` in a sample.
///
/// `judge` panics if it finds a fault, and returns whether the decoder has accepted the input. The decoder must accept all seeds
/// and some mutations, but not all: otherwise the test would not reach the code that it is for.
#[allow(dead_code, reason = "only unit tests call it")]
pub(crate) fn fuzz(seeds: Vec<Vec<u8>>, words: &'static [&'static str], rounds: u64, judge: impl Fn(&[u8]) -> bool) {
    let is_accepted = |input: &[u8]| {
        catch_unwind(AssertUnwindSafe(|| judge(input))).unwrap_or_else(|_| panic!("fails on {}", input.escape_ascii()))
    };
    for seed in &seeds {
        assert!(is_accepted(seed), "a seed is rejected: {}", seed.escape_ascii());
    }
    let documents: Vec<Value> = seeds.iter().filter_map(|seed| serde_json::from_slice(seed).ok()).collect();
    let mut mutator = Mutator::new(test_size::seed(), seeds, words);
    let (rounds, mut accepted) = (rounds * test_size::size(1, 20, 200), 0);
    for round in 0..rounds {
        // Few changes of bytes leave valid JSON, so every second round changes a value instead.
        let input = match mutator.pick(&documents).filter(|_| round & 1 == 0) {
            Some(document) => mutator.change_value(document.clone()),
            None => mutator.next().to_vec(),
        };
        accepted += u64::from(is_accepted(&input));
    }
    assert!((1..rounds).contains(&accepted), "{accepted} of {rounds} mutations were accepted");
}

/// Makes inputs out of a corpus and words.
pub(crate) struct Mutator {
    /// The state of a xorshift generator; never 0.
    random: u64,
    seeds: Vec<Vec<u8>>,
    words: &'static [&'static str],
    input: Vec<u8>,
}

impl Mutator {
    /// The same seed and corpus give the same inputs.
    pub(crate) fn new(seed: u64, seeds: Vec<Vec<u8>>, words: &'static [&'static str]) -> Self {
        Self { random: seed.max(1), seeds, words, input: Vec::new() }
    }

    /// The next input: one of the corpus, changed in a few places.
    pub(crate) fn next(&mut self) -> &[u8] {
        self.input = self.seed();
        for _ in 0..=self.below(6) {
            self.change();
        }
        self.input.truncate(INPUT_MAX);
        &self.input
    }

    fn below(&mut self, bound: usize) -> usize {
        self.random ^= self.random << 13;
        self.random ^= self.random >> 7;
        self.random ^= self.random << 17;
        usize::try_from(self.random % bound.max(1) as u64).expect("below a usize")
    }

    fn pick<'a, T>(&mut self, from: &'a [T]) -> Option<&'a T> {
        if from.is_empty() { None } else { from.get(self.below(from.len())) }
    }

    /// A copy of one input of the corpus.
    fn seed(&mut self) -> Vec<u8> {
        let at = self.below(self.seeds.len());
        self.seeds.get(at).cloned().unwrap_or_default()
    }

    /// A place in the input; its end counts as one if `with_end`.
    fn place(&mut self, with_end: bool) -> usize {
        self.below(self.input.len() + usize::from(with_end))
    }

    /// A short part of the input.
    fn part(&mut self) -> std::ops::Range<usize> {
        let start = self.place(true);
        let length = self.below(24).min(self.input.len() - start);
        start..start + length
    }

    fn byte(&mut self) -> u8 {
        match self.below(3) {
            0 => u8::try_from(self.below(256)).expect("below 256"),
            _ => *self.pick(&NOTABLE).expect("there are notable bytes"),
        }
    }

    fn insert(&mut self, bytes: &[u8]) {
        let place = self.place(true);
        self.input.splice(place..place, bytes.iter().copied());
    }

    fn change(&mut self) {
        let choice = self.below(11);
        match choice {
            0 | 1 if !self.input.is_empty() => {
                let place = self.place(false);
                self.input[place] = self.byte();
            }
            2 if !self.input.is_empty() => {
                let (place, bit) = (self.place(false), self.below(8));
                self.input[place] ^= 1 << bit;
            }
            3 => {
                let part = self.part();
                self.input.drain(part);
            }
            4 => {
                let part = self.part();
                let copied = self.input[part].to_vec();
                self.insert(&copied);
            }
            5 => self.splice_other(),
            6 => {
                let end = self.place(true);
                self.input.truncate(end);
            }
            7 => {
                let byte = self.byte();
                let length = self.below(80);
                self.insert(&vec![byte; length]);
            }
            8 if !self.input.is_empty() => self.change_number(),
            _ => match self.pick(self.words) {
                Some(word) => self.insert(word.as_bytes()),
                None => {
                    let byte = self.byte();
                    self.insert(&[byte]);
                }
            },
        }
    }

    /// Puts a part of another input in.
    fn splice_other(&mut self) {
        let other = self.seed();
        let start = self.below(other.len() + 1);
        let length = self.below(64).min(other.len() - start);
        self.insert(&other[start..start + length]);
    }

    /// Makes one of the input's bytes, or two to eight of them as a number, a little larger or smaller.
    fn change_number(&mut self) {
        let width = 1 << self.below(4);
        let place = self.place(false);
        let end = (place + width).min(self.input.len());
        let mut carry = u16::from(self.byte() % 16) + 1;
        for byte in &mut self.input[place..end] {
            let sum = u16::from(*byte) + carry;
            [*byte, _] = sum.to_le_bytes();
            carry = sum >> 8;
        }
    }

    /// Replaces one value of a document, at any depth.
    fn change_value(&mut self, mut document: Value) -> Vec<u8> {
        let (mut count, mut at) = (0_usize, 0_usize);
        for_each_value(&mut document, &mut |_| count += 1);
        let (chosen, text) = (self.below(count), NOTABLE_JSON[self.below(NOTABLE_JSON.len())]);
        for_each_value(&mut document, &mut |value| {
            if at == chosen {
                *value = serde_json::from_str(text).expect("it is JSON");
            }
            at += 1;
        });
        document.to_string().into_bytes()
    }
}

/// Visits the values within `value`, and then `value` itself.
fn for_each_value(value: &mut Value, visit: &mut dyn FnMut(&mut Value)) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| for_each_value(item, visit)),
        Value::Object(fields) => fields.values_mut().for_each(|field| for_each_value(field, visit)),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
    visit(value);
}
