//! What commands print: tables for people, JSON, YAML and JSON lines for programs, all from the same value.
//!
//! Data goes to standard output and nothing else does. Field names are those of the serialised types, which tests pin.

mod columns;
mod official;
mod permutation;
mod table;
mod yaml;

use std::future::poll_fn;
use std::io::{self, BufWriter, IsTerminal, Write};
use std::os::fd::AsFd;
use std::pin::{Pin, pin};
use std::task::Poll;

use clap::ValueEnum;
pub use human_input::{escaped, escaped_line};
use serde::Serialize;

pub use self::columns::Columns;
pub use self::table::{Block, Fields, Table};
use crate::personality::Personality;

/// The form of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum OutputFormat {
    /// Tables and text for people
    #[default]
    Table,
    /// One indented JSON document; lists are arrays
    Json,
    /// One YAML document; lists are sequences
    Yaml,
    /// One JSON document per line
    Jsonl,
}

/// When to use colors.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum ColorChoice {
    /// On a terminal, unless NO_COLOR is set or TERM is dumb
    #[default]
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

/// The capacity of a pipe.
const BUFFER_LEN: usize = 64 * 1024;

/// Room for the JSON of most records, so that it is allocated once.
const JSON_LEN: usize = 512;

/// Clears a terminal and goes to its corner.
const CLEAR_SCREEN: &str = "\u{1b}[H\u{1b}[2J";

/// A value with a form for people.
pub trait View: Serialize {
    /// The value as tables and sentences.
    fn view(&self) -> Vec<Block>;

    /// What people get from the official tool, where that is less.
    fn official_view(&self) -> Option<Vec<Block>> {
        None
    }
}

/// Standard output.
pub struct Output {
    format: OutputFormat,
    out: Box<dyn Write + Send>,
    style: Style,
    list: ListState,
    personality: Personality,
    /// People see these instead of the keys of accounts. Programs get the keys.
    pub(crate) account_names: std::sync::OnceLock<client::AccountNames>,
}

/// What the terminal allows.
#[derive(Clone, Copy, Debug, Default)]
pub struct Style {
    /// Whether escape sequences for bold and colours may be used.
    pub is_coloured: bool,
    /// Columns of the terminal; `None` when not one, so that nothing is cut.
    pub width: Option<u16>,
    /// Whether control characters from outside must be made harmless.
    pub is_terminal: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ListState {
    Closed,
    Empty,
    Filled,
}

impl Style {
    /// What a stream of this process allows.
    fn of(stream: &(impl IsTerminal + AsFd), color: ColorChoice) -> Self {
        let is_terminal = stream.is_terminal();
        let width = rustix::termios::tcgetwinsize(stream).ok().map(|size| size.ws_col).filter(|columns| *columns > 0);
        Self { is_coloured: is_coloured(color, is_terminal), width, is_terminal }
    }
}

impl Output {
    /// Standard output in a form.
    pub fn stdout(format: OutputFormat, color: ColorChoice) -> Self {
        let stdout = io::stdout();
        let style = Style::of(&stdout, color);
        Self {
            format,
            out: Box::new(BufWriter::with_capacity(BUFFER_LEN, stdout)),
            style,
            list: ListState::Closed,
            personality: Personality::Own,
            account_names: std::sync::OnceLock::new(),
        }
    }

    /// The form asked for.
    pub fn format(&self) -> OutputFormat {
        self.format
    }

    /// Whether people read it.
    pub fn is_table(&self) -> bool {
        self.format == OutputFormat::Table
    }

    /// What the terminal allows.
    pub fn style(&self) -> Style {
        self.style
    }

    /// Prints one value.
    pub fn show(&mut self, value: &impl View) -> io::Result<()> {
        match self.format {
            OutputFormat::Table => {
                let official = self.personality.is_official().then(|| value.official_view()).flatten();
                self.blocks(&official.unwrap_or_else(|| value.view()))
            }
            OutputFormat::Json | OutputFormat::Yaml | OutputFormat::Jsonl => self.document(value),
        }
    }

    /// Prints what a command has created or changed. A person gets only the sentence, or nothing where a remark has said it.
    pub fn show_or_say(&mut self, value: &impl View, sentence: Option<String>) -> io::Result<()> {
        if crate::audience::is_person() {
            self.blocks(sentence.map(Block::sentence).as_slice())
        } else {
            self.show(value)
        }
    }

    /// Prints a list: `view` makes the form for people, programs get an array or one line per item, also when it is empty.
    pub fn show_list<T: Serialize>(&mut self, items: &[T], view: impl FnOnce(&[T]) -> Vec<Block>) -> io::Result<()> {
        match self.format {
            OutputFormat::Table => self.blocks(&view(items)),
            OutputFormat::Json | OutputFormat::Yaml => self.document(&items),
            OutputFormat::Jsonl => items.iter().try_for_each(|item| self.document(item)),
        }
    }

    /// Prints names: one a line for people, a list for programs.
    pub fn show_names<T: AsRef<str> + Serialize>(&mut self, names: &[T]) -> io::Result<()> {
        match self.format {
            // Scripts read these, so a name stays as it is unless it would become two.
            OutputFormat::Table => names.iter().try_for_each(|name| self.line(&name.as_ref().replace('\n', "\\n"))),
            OutputFormat::Json | OutputFormat::Yaml | OutputFormat::Jsonl => {
                // Without names, there is no list there either.
                self.show_list_as(names, |_| Vec::new(), || (!names.is_empty()).then_some(names))
            }
        }
    }

    /// Prints one item of a list that grows while it is printed; `text` makes the form for people.
    ///
    /// JSON gets an array that [`Output::finish`] closes, YAML a sequence, JSON lines one line.
    pub fn record<T: Serialize>(&mut self, item: &T, text: impl FnOnce(Style) -> String) -> io::Result<()> {
        if self.is_table() { self.text(&text(self.style)) } else { self.json_record(&to_json(item)?) }
    }

    fn json_record(&mut self, json: &str) -> io::Result<()> {
        match self.format {
            OutputFormat::Table | OutputFormat::Jsonl => self.json_document(json),
            OutputFormat::Yaml => {
                self.list = ListState::Filled;
                self.json_document(&format!("[{json}]"))
            }
            OutputFormat::Json => {
                let opening = if self.list == ListState::Filled { ",\n" } else { "[\n" };
                self.list = ListState::Filled;
                self.text(&format!("{opening}  {}", go_json::indent(json, "  ").replace('\n', "\n  ")))
            }
        }
    }

    /// Says that records will come, so that none at all is printed as an empty list.
    pub fn expect_records(&mut self) {
        self.list = ListState::Empty;
    }

    /// Prints text, on a terminal without the control characters in it.
    pub fn text(&mut self, text: &str) -> io::Result<()> {
        if self.style.is_terminal {
            self.out.write_all(escaped(text).as_bytes())
        } else {
            self.out.write_all(text.as_bytes())
        }
    }

    fn line(&mut self, text: &str) -> io::Result<()> {
        self.text(text)?;
        self.out.write_all(b"\n")
    }

    /// Makes room for tables that are drawn again and again, where people watch them on a terminal that can be cleared.
    pub fn clear_screen(&mut self) -> io::Result<()> {
        if self.is_table() && is_screen(&io::stdout()) { self.out.write_all(CLEAR_SCREEN.as_bytes()) } else { Ok(()) }
    }

    /// Prints bytes as they are.
    pub fn bytes(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.out.write_all(bytes)
    }

    /// Prints blocks for people, an empty line between them.
    pub fn blocks(&mut self, blocks: &[Block]) -> io::Result<()> {
        let names = self.account_names.get().map(client::AccountNames::by_key).unwrap_or_default();
        for (index, block) in blocks.iter().enumerate() {
            if index > 0 {
                self.out.write_all(b"\n")?;
            }
            let named = (!names.is_empty()).then(|| block.clone().with_account_names(&names));
            self.out.write_all(named.as_ref().unwrap_or(block).render(self.style).as_bytes())?;
        }
        Ok(())
    }

    /// Hands everything printed so far to the reader.
    pub fn flush(&mut self) -> io::Result<()> {
        self.out.flush()
    }

    /// Waits for the next thing to print, and flushes unless that has arrived already. So a burst needs few writes, and nothing
    /// stays in the buffer while the input pauses.
    pub async fn flush_unless_ready<T>(&mut self, next: impl Future<Output = T>) -> io::Result<T> {
        let mut next = pin!(next);
        if let Some(ready) = if_ready(next.as_mut()).await {
            return Ok(ready);
        }
        self.flush()?;
        Ok(next.await)
    }

    /// Closes an open list and hands over what is left.
    pub fn finish(&mut self) -> io::Result<()> {
        match (self.format, std::mem::replace(&mut self.list, ListState::Closed)) {
            (OutputFormat::Json, ListState::Filled) => self.out.write_all(b"\n]\n")?,
            (OutputFormat::Json | OutputFormat::Yaml, ListState::Empty) => self.out.write_all(b"[]\n")?,
            (_, ListState::Closed | ListState::Empty | ListState::Filled) => {}
        }
        self.out.flush()
    }

    /// All formats start from one line of JSON, so that the program contains the code that writes a type only once.
    fn document(&mut self, value: &impl Serialize) -> io::Result<()> {
        self.json_document(&to_json(value)?)
    }

    fn json_document(&mut self, json: &str) -> io::Result<()> {
        match self.format {
            OutputFormat::Yaml => self.text(&yaml::from_json(json).map_err(io::Error::other)?),
            OutputFormat::Jsonl => self.line(json),
            OutputFormat::Json | OutputFormat::Table => self.text(&(go_json::indent(json, "  ") + "\n")),
        }
    }
}

/// Polls a future once.
pub(crate) async fn if_ready<T>(mut future: Pin<&mut impl Future<Output = T>>) -> Option<T> {
    match poll_fn(|context| Poll::Ready(future.as_mut().poll(context))).await {
        Poll::Ready(ready) => Some(ready),
        Poll::Pending => None,
    }
}

/// A value as one line of JSON, without a line break.
pub fn to_json(value: &impl Serialize) -> io::Result<String> {
    let mut json = Vec::with_capacity(JSON_LEN);
    serde_json::to_writer(&mut json, value)?;
    String::from_utf8(json).map_err(io::Error::other)
}

/// A value as a YAML document.
pub fn to_yaml(value: &serde_json::Value) -> String {
    yaml::from_json(&value.to_string()).unwrap_or_default()
}

/// Makes text from outside harmless where it goes to a terminal.
pub fn harmless(text: &str, style: Style) -> String {
    if style.is_terminal { escaped(text) } else { text.to_owned() }
}

/// Writes text for people to standard error. Nothing is left to tell where that is closed.
pub fn tell(text: &str) {
    io::stderr().write_all(escaped(text).as_bytes()).ok();
}

/// Writes tables to standard error, for people who are asked about them.
pub fn report_blocks(blocks: &[Block], color: ColorChoice) {
    let style = Style::of(&io::stderr(), color);
    let texts: Vec<String> = blocks.iter().map(|block| block.render(style)).collect();
    io::stderr().write_all(texts.join("\n").as_bytes()).ok();
}

/// Whether a stream leads to a terminal that understands sequences for its cursor.
pub fn is_screen(stream: &impl IsTerminal) -> bool {
    stream.is_terminal() && !is_dumb()
}

/// Whether the terminal says that it shows text and nothing else.
fn is_dumb() -> bool {
    std::env::var_os("TERM").is_some_and(|term| term == "dumb")
}

fn is_coloured(choice: ColorChoice, is_terminal: bool) -> bool {
    let is_set = |name| std::env::var_os(name).is_some_and(|value| !value.is_empty());
    match choice {
        ColorChoice::Always => true,
        ColorChoice::Never => false,
        ColorChoice::Auto if is_set("NO_COLOR") => false,
        ColorChoice::Auto if is_set("CLICOLOR_FORCE") => true,
        ColorChoice::Auto => is_terminal && !is_dumb(),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use super::*;

    #[derive(Clone, Default)]
    struct Sink(Arc<Mutex<Vec<u8>>>);
    impl Write for Sink {
        fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
            self.0.lock().expect("one thread").extend_from_slice(bytes);
            Ok(bytes.len())
        }
        fn flush(&mut self) -> io::Result<()> {
            Ok(())
        }
    }

    #[derive(Serialize)]
    struct Item {
        name: &'static str,
        size: u64,
    }

    fn printed(format: OutputFormat, print: impl FnOnce(&mut Output) -> io::Result<()>) -> String {
        let sink = Sink::default();
        let mut output = Output {
            format,
            out: Box::new(sink.clone()),
            style: Style::default(),
            list: ListState::Closed,
            personality: Personality::Own,
            account_names: std::sync::OnceLock::new(),
        };
        print(&mut output).expect("the sink takes everything");
        output.finish().expect("the sink takes everything");
        let bytes = sink.0.lock().expect("one thread").clone();
        String::from_utf8(bytes).expect("text")
    }

    #[test]
    fn growing_lists_are_one_document() {
        let two = |output: &mut Output| {
            output.expect_records();
            for name in ["a", "b"] {
                output.record(&Item { name, size: 1 }, |_| format!("{name}\n"))?;
            }
            Ok(())
        };
        let json = printed(OutputFormat::Json, two);
        let value: serde_json::Value = serde_json::from_str(&json).expect("one document");
        assert_eq!(value[1]["name"], "b");
        assert_eq!(printed(OutputFormat::Jsonl, two), "{\"name\":\"a\",\"size\":1}\n{\"name\":\"b\",\"size\":1}\n");
        assert_eq!(printed(OutputFormat::Yaml, two), "- name: a\n  size: 1\n- name: b\n  size: 1\n");
        assert_eq!(printed(OutputFormat::Table, two), "a\nb\n");
    }

    #[test]
    fn empty_lists_are_still_lists() {
        let none = |output: &mut Output| {
            output.expect_records();
            Ok(())
        };
        assert_eq!(printed(OutputFormat::Json, none), "[]\n");
        assert_eq!(printed(OutputFormat::Yaml, none), "[]\n");
        assert_eq!(printed(OutputFormat::Jsonl, none), "");
        let empty = |output: &mut Output| output.show_list::<Item>(&[], |_| Vec::new());
        assert_eq!(printed(OutputFormat::Json, empty), "[]\n");
        assert_eq!(printed(OutputFormat::Jsonl, empty), "");
    }

    #[test]
    fn escape_sequences_from_outside_do_not_reach_a_terminal() {
        let terminal = Style { is_terminal: true, ..Style::default() };
        assert_eq!(harmless("a\u{1b}[2Jb\n\u{9b}", terminal), "a\\u001b[2Jb\n\\u009b");
        assert_eq!(harmless("a\u{1b}b", Style::default()), "a\u{1b}b");
    }
}
