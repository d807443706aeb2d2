//! Arguments that take one of some words: completions offer the words.

use std::ffi::OsStr;

use clap::builder::{PossibleValue, TypedValueParser};
use clap::{Arg, Command};

/// Reads an argument that takes one of some words.
#[derive(Clone)]
pub struct WordParser<T> {
    words: &'static [&'static str],
    read: fn(&str) -> Result<T, String>,
}

/// A parser that offers `words`; `read` may accept more, such as abbreviations or a time.
pub fn one_of<T>(words: &'static [&'static str], read: fn(&str) -> Result<T, String>) -> WordParser<T> {
    WordParser { words, read }
}

impl<T: Clone + Send + Sync + 'static> TypedValueParser for WordParser<T> {
    type Value = T;

    fn parse_ref(&self, command: &Command, argument: Option<&Arg>, value: &OsStr) -> Result<T, clap::Error> {
        self.read.parse_ref(command, argument, value)
    }

    fn possible_values(&self) -> Option<Box<dyn Iterator<Item = PossibleValue> + '_>> {
        // The help of each argument explains them.
        Some(Box::new(self.words.iter().map(|word| PossibleValue::new(*word).hide(true))))
    }
}
