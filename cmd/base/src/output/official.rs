//! Printing as the official tool: the same results, for programs in the shapes that it gives them.

use std::io;

use serde::Serialize;

use super::{Block, Output, OutputFormat, Style, View};
use crate::personality::Personality;

impl Output {
    /// The same output in the manner of a tool.
    #[must_use]
    pub fn with_personality(mut self, personality: Personality) -> Self {
        self.personality = personality;
        self
    }

    /// Whether programs get the shapes of the official tool, for commands that need other data for them.
    pub fn is_official_document(&self) -> bool {
        self.personality.is_official() && self.format != OutputFormat::Table
    }

    /// Prints one value. As the official tool, programs get what `official` makes.
    pub fn show_as<V: View, O: Serialize>(&mut self, value: &V, official: impl FnOnce() -> O) -> io::Result<()> {
        if self.is_official_document() { self.document(&official()) } else { self.show(value) }
    }

    /// Prints a list, as [`Output::show_list`] does. As the official tool, programs get what `official` makes.
    pub fn show_list_as<T: Serialize, O: Serialize>(
        &mut self,
        items: &[T],
        view: impl FnOnce(&[T]) -> Vec<Block>,
        official: impl FnOnce() -> O,
    ) -> io::Result<()> {
        if self.is_official_document() { self.document(&official()) } else { self.show_list(items, view) }
    }

    /// Prints a document in the shape of the official tool, where [`Output::is_official_document`].
    pub fn show_official(&mut self, document: &impl Serialize) -> io::Result<()> {
        self.document(document)
    }

    /// Prints one of the results that come one by one, as [`Output::record`] does. As the official tool, programs get
    /// a line each, as it came.
    pub fn record_as<T: Serialize>(
        &mut self,
        item: &T,
        text: impl FnOnce(Style) -> String,
        official: &str,
    ) -> io::Result<()> {
        if self.is_official_document() { self.text(&format!("{official}\n")) } else { self.record(item, text) }
    }

    /// Prints a sentence and an empty line before a result, where the official tool does.
    ///
    /// It does so in front of JSON, too: scripts cut off the first two lines.
    pub fn announce(&mut self, sentence: &str) -> io::Result<()> {
        if self.personality.is_official() { self.text(&format!("{sentence}\n\n")) } else { Ok(()) }
    }
}
