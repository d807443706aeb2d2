//! Forms for people: tables, aligned fields, sentences.

use comfy_table::{
    Attribute, Cell, CellAlignment, ColumnConstraint, ContentArrangement, ContentLineStyle, LineStyle, TableStyle,
    Width,
};

use super::{Style, escaped, escaped_line, harmless};

/// Borders with rounded corners, a line below the heading, none between rows.
const ROUNDED: TableStyle = TableStyle::new()
    .top_border(LineStyle::new('╭', '─', '┬', '╮'))
    .header_lines(ContentLineStyle::new('│', '│', '│'))
    .header_separator(LineStyle::new('├', '─', '┼', '┤'))
    .content_lines(ContentLineStyle::new('│', '│', '│'))
    .bottom_border(LineStyle::new('╰', '─', '┴', '╯'));

/// Blanks on both sides of a cell.
const PADDING: usize = 2;
/// Words that need more than this share of the terminal may be broken.
const WORD_SHARE: usize = 2;
/// Characters that remain of a server ID in a table that is too wide. Servers without a name use their ID as one.
const SERVER_ID_CHARS: usize = 8;

/// One piece of output for people.
#[derive(Clone, Debug)]
pub enum Block {
    /// Lines of text.
    Text(String),
    /// Lines that users have stored, or names for scripts. They reach a pipe as they are.
    Data(String),
    /// Names and values, aligned.
    Fields(Fields),
    /// Rows and columns.
    Table(Table),
}

/// Names and values, one pair per line.
#[derive(Clone, Debug, Default)]
pub struct Fields {
    title: Option<String>,
    rows: Vec<(String, String)>,
}

/// Rows and columns with a heading, as [`Columns`](super::Columns) makes them.
#[derive(Clone, Debug)]
pub struct Table {
    pub(super) title: Option<String>,
    pub(super) columns: Vec<Heading>,
    /// Cells are escaped already.
    pub(super) rows: Vec<Vec<String>>,
}

#[derive(Clone, Debug)]
pub(super) struct Heading {
    heading: String,
    is_number: bool,
    /// Whether the column is left out where there is no room for all of them.
    pub(super) is_minor: bool,
}

impl Heading {
    pub(super) fn text(heading: &str) -> Self {
        Self { heading: escaped_line(heading), is_number: false, is_minor: false }
    }

    pub(super) fn number(heading: &str) -> Self {
        Self { is_number: true, ..Self::text(heading) }
    }
}

impl Fields {
    /// No fields yet, under a title.
    pub fn titled(title: impl Into<String>) -> Self {
        Self { title: Some(title.into()), rows: Vec::new() }
    }

    /// Adds a pair.
    #[must_use]
    pub fn row(mut self, name: &str, value: impl ToString) -> Self {
        self.rows.push((escaped_line(name), escaped_line(&value.to_string())));
        self
    }

    /// Adds a pair unless its value is empty.
    #[must_use]
    pub fn row_if(self, name: &str, value: impl ToString) -> Self {
        let value = value.to_string();
        if value.is_empty() { self } else { self.row(name, value) }
    }

    fn render(&self, style: Style) -> String {
        let width = self.rows.iter().map(|(name, _)| name.chars().count()).max().unwrap_or(0);
        let mut text = heading(self.title.as_deref(), style);
        for (name, value) in &self.rows {
            let padding = " ".repeat(width.saturating_sub(name.chars().count()) + 2);
            let value = value.replace('\n', &format!("\n{}", " ".repeat(width + 4)));
            text.push_str(&format!("{padding}{name}: {value}\n"));
        }
        text
    }
}

impl Table {
    fn render(&self, style: Style) -> String {
        let spans: Vec<Span> = (0..self.columns.len()).map(|index| self.span(index)).collect();
        let Some(room) = style.width.map(usize::from).filter(|width| width_of(&spans) > *width) else {
            return self.draw(style, Vec::new());
        };
        if self.rows.iter().flatten().any(|cell| client::is_server_id(cell)) {
            let mut shortened = self.clone();
            for id in shortened.rows.iter_mut().flatten().filter(|cell| client::is_server_id(cell)) {
                id.replace_range(SERVER_ID_CHARS.., "…");
            }
            return shortened.render(style) + "Server IDs are shortened; -o json has them in full\n";
        }
        let filled: Vec<usize> = (0..self.columns.len()).filter(|index| !self.is_empty_column(*index)).collect();
        let spans_of = |kept: &[usize]| -> Vec<Span> { kept.iter().filter_map(|at| spans.get(*at).copied()).collect() };
        let mut kept = filled.clone();
        let is_minor = |index: &usize| self.columns.get(*index).is_some_and(|column| column.is_minor);
        let mut left_out = Vec::new();
        while width_of(&spans_of(&kept)) > room
            && let Some(at) = kept.iter().rposition(is_minor)
        {
            let column = self.columns.get(kept.remove(at));
            left_out.insert(0, column.map_or("", |column| column.heading.as_str()));
        }
        let Some(widths) = arrange(&spans_of(&kept), room) else { return self.only(&filled).render_narrow(style) };
        let note = match left_out.as_slice() {
            [] => String::new(),
            headings => format!("Not shown for lack of room: {}\n", headings.join(", ")),
        };
        self.only(&kept).draw(style, widths) + &note
    }

    /// Draws the table; columns have these widths, or as much as they need without any.
    fn draw(&self, style: Style, widths: Vec<usize>) -> String {
        let mut table = comfy_table::Table::new();
        table.load_style(ROUNDED);
        table.set_content_arrangement(ContentArrangement::Disabled);
        if let Some(width) = style.width.filter(|_| !widths.is_empty()) {
            table.set_content_arrangement(ContentArrangement::Dynamic).set_width(width);
        }
        if style.is_coloured {
            table.enforce_styling();
        }
        table.set_header(self.columns.iter().map(|column| {
            let cell = Cell::new(&column.heading);
            if style.is_coloured { cell.add_attribute(Attribute::Bold) } else { cell }
        }));
        for row in &self.rows {
            table.add_row(row);
        }
        for (index, column) in self.columns.iter().enumerate() {
            if let (true, Some(target)) = (column.is_number, table.column_mut(index)) {
                target.set_cell_alignment(CellAlignment::Right);
            }
        }
        table.set_constraints(
            widths.into_iter().map(|width| {
                ColumnConstraint::Absolute(Width::Fixed(u16::try_from(width + PADDING).unwrap_or(u16::MAX)))
            }),
        );
        format!("{}{}\n", heading(self.title.as_deref(), style), table.trim_fmt())
    }

    fn is_empty_column(&self, index: usize) -> bool {
        !self.rows.is_empty() && self.rows.iter().all(|row| row.get(index).is_none_or(String::is_empty))
    }

    /// The same table with some of its columns.
    fn only(&self, kept: &[usize]) -> Self {
        let row = |row: &Vec<String>| kept.iter().filter_map(|index| row.get(*index).cloned()).collect();
        Self {
            title: self.title.clone(),
            columns: kept.iter().filter_map(|index| self.columns.get(*index).cloned()).collect(),
            rows: self.rows.iter().map(row).collect(),
        }
    }

    /// The rows below each other, where they are too wide to stand beside each other.
    fn render_narrow(&self, style: Style) -> String {
        let rows = self.rows.iter().map(|row| {
            let filled = self.columns.iter().zip(row).filter(|(_, cell)| !cell.is_empty());
            let rows = filled.map(|(column, cell)| (column.heading.clone(), cell.clone())).collect();
            Fields { title: None, rows }.render(style)
        });
        heading(self.title.as_deref(), style) + &rows.collect::<Vec<_>>().join("\n")
    }

    fn span(&self, index: usize) -> Span {
        let longest = |parts: &mut dyn Iterator<Item = &str>| parts.map(|part| part.chars().count()).max().unwrap_or(0);
        let (heading, is_number) =
            self.columns.get(index).map_or(("", false), |column| (column.heading.as_str(), column.is_number));
        let cells = || self.rows.iter().filter_map(|row| row.get(index));
        let line = cells().map(|cell| longest(&mut cell.lines())).max().unwrap_or(0);
        let word = cells().map(|cell| longest(&mut cell.split_whitespace())).max().unwrap_or(0);
        // A number keeps its unit beside it.
        let word = if is_number { line } else { word }.max(longest(&mut heading.split_whitespace())).max(1);
        Span { word, line: line.max(heading.chars().count()).max(word) }
    }
}

/// Widths that a column could have, in characters.
#[derive(Clone, Copy)]
struct Span {
    /// So that no word is broken.
    word: usize,
    /// So that no line is broken.
    line: usize,
}

/// How wide a table with these columns is if nothing is broken.
fn width_of(columns: &[Span]) -> usize {
    columns.iter().map(|span| span.line + PADDING + 1).sum::<usize>() + 1
}

/// The width of each column's content, so that no word is broken unless it is very long; `None` when there is no room for that.
fn arrange(columns: &[Span], room: usize) -> Option<Vec<usize>> {
    let mut widths: Vec<usize> = columns.iter().map(|span| span.word.min(room / WORD_SHARE)).collect();
    let mut spare = room.checked_sub(1 + columns.len() * (PADDING + 1))?.checked_sub(widths.iter().sum())?;
    // Columns that miss little come before those that miss much.
    let mut missing: Vec<(usize, usize)> =
        columns.iter().zip(&widths).map(|(span, width)| span.line.saturating_sub(*width)).zip(0..).collect();
    missing.sort_unstable();
    for (missing, index) in missing {
        let given = missing.min(spare);
        spare -= given;
        if let Some(width) = widths.get_mut(index) {
            *width += given;
        }
    }
    Some(widths)
}

impl Block {
    /// Replaces the keys of accounts with their `names`, where a key is a word of its own. In a path, it stays.
    pub(super) fn with_account_names(mut self, names: &std::collections::BTreeMap<&str, &str>) -> Self {
        let replace = |text: &mut String| {
            let word = |word: &str| {
                let key = word.trim_end_matches([' ', '\n', ',']);
                names.get(key).map_or_else(|| word.to_owned(), |name| word.replacen(key, name, 1))
            };
            // Some tables show both.
            if !text.split_once(" (").is_some_and(|(key, _)| names.contains_key(key)) {
                *text = text.split_inclusive([' ', '\n']).map(word).collect();
            }
        };
        let add_name = |text: &mut String| {
            if let Some(name) = text.rsplit(' ').next().and_then(|last| names.get(last)) {
                *text = format!("{text} ({name})");
            }
        };
        match &mut self {
            Self::Text(text) => replace(text),
            Self::Data(_) => {}
            Self::Fields(fields) => {
                fields.title.iter_mut().for_each(add_name);
                for (_, value) in &mut fields.rows {
                    add_name(value);
                }
            }
            Self::Table(table) => table.rows.iter_mut().flatten().for_each(replace),
        }
        self
    }

    /// One line of text. Line breaks in it are shown as escapes.
    pub fn sentence(text: impl Into<String>) -> Self {
        Self::lines(escaped_line(&text.into()))
    }

    /// Lines of text; a final line break is added when it is missing. The caller escapes those in the texts of users.
    pub fn lines(text: impl Into<String>) -> Self {
        Self::Text(with_line_end(text.into()))
    }

    /// The same as [`Block::Data`].
    pub fn data(text: impl Into<String>) -> Self {
        Self::Data(with_line_end(text.into()))
    }

    /// The form without colours and with everything at its full width, for files.
    pub fn plain(&self) -> String {
        self.render(Style::default())
    }

    /// The form for an output of this style.
    pub fn render(&self, style: Style) -> String {
        match self {
            Self::Text(text) => escaped(text),
            Self::Data(text) => harmless(text, style),
            Self::Fields(fields) => fields.render(style),
            Self::Table(table) => table.render(style),
        }
    }
}

fn with_line_end(mut text: String) -> String {
    if !text.ends_with('\n') {
        text.push('\n');
    }
    text
}

fn heading(title: Option<&str>, style: Style) -> String {
    title.map_or_else(String::new, |title| format!("{}\n\n", bold(&escaped_line(title), style)))
}

/// Bold on a terminal that allows it.
pub(super) fn bold(text: &str, style: Style) -> String {
    if style.is_coloured { format!("\u{1b}[1m{text}\u{1b}[0m") } else { text.to_owned() }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::output::Columns;

    #[test]
    fn a_table_for_a_pipe_is_not_cut_and_has_no_colours() {
        let rows = [("a".repeat(100), 1), ("b".to_owned(), 1000)];
        let table = Columns::of(&rows).text("Name", |row| &row.0).number("Size", |row| row.1).titled("Things");
        let text = table.render(Style::default());
        assert!(text.starts_with("Things\n\n╭"), "{text}");
        assert!(text.contains(&"a".repeat(100)));
        assert!(text.contains("│    1 │"), "{text}");
        assert!(!text.contains('\u{1b}'));
    }

    #[test]
    fn what_clients_call_themselves_steers_no_terminal() {
        let name = "ev\u{1b}]0;pwn\u{7}";
        let table = Columns::of(&[name]).text("Name", |name| name).titled(name);
        for block in [table, Block::Fields(Fields::titled(name).row(name, name))] {
            let text = block.render(Style::default());
            assert!(text.contains("ev\\u001b]0;pwn\\u0007") && !text.contains(['\u{1b}', '\u{7}']), "{text}");
        }
    }

    #[test]
    fn a_sentence_is_one_line() {
        assert_eq!([Block::sentence("a\nb").plain(), Block::lines("a\nb").plain()], ["a\\nb\n", "a\nb\n"]);
    }

    #[test]
    fn a_table_is_made_narrower_and_then_a_list() {
        let columns = || {
            Columns::of(&[()])
                .text("Name", |_| "orders")
                .text("Description", |_| "what was ordered today")
                .count("Unprocessed", |_| 12)
        };
        let render = |width| columns().untitled().render(Style { width: Some(width), ..Style::default() });
        let widest = |text: &str| text.lines().map(|line| line.chars().count()).max().unwrap_or(0);
        assert!(render(80).contains("what was ordered today") && render(80).contains("Unprocessed"), "{}", render(80));
        let narrow = render(40);
        assert!(widest(&narrow) <= 40 && narrow.contains("│ orders") && narrow.contains("Unprocessed"), "{narrow}");
        let sparse = columns().text("Nothing here", |_| "").untitled();
        let sparse = |width| sparse.render(Style { width: Some(width), ..Style::default() });
        assert!(sparse(80).contains("Nothing here") && sparse(60) == render(60), "{}", sparse(60));
        assert_eq!(render(36), "         Name: orders\n  Description: what was ordered today\n  Unprocessed: 12\n");
    }

    #[test]
    fn minor_columns_are_left_out_before_anything_is_broken() {
        let table = Columns::of(&[()])
            .text("Name", |_| "orders")
            .text("Created", |_| "2024-05-06 07:08:09Z")
            .minor()
            .count("Size", |_| 12)
            .text("Cluster", |_| "east")
            .minor()
            .untitled();
        let render = |width| table.render(Style { width: Some(width), ..Style::default() });
        assert!(render(60).contains("east") && !render(60).contains("Not shown"), "{}", render(60));
        let one = render(45);
        assert!(
            one.contains("2024-05-06 07:08:09Z") && one.ends_with("Not shown for lack of room: Cluster\n"),
            "{one}"
        );
        assert!(render(30).ends_with("Not shown for lack of room: Created, Cluster\n"), "{}", render(30));
    }

    #[test]
    fn server_ids_are_shortened_where_room_is_short() {
        let id = "NBECXU5ZFXTCTMNPNDWDMVVOUG6S7IVDN5Q2HD4Q7RN7S6NLWKY6NBUI";
        let table = Columns::of(&[id]).text("Server", |id| id).text("Peer", |id| id).untitled();
        let render = |width| table.render(Style { width, ..Style::default() });
        assert!(render(Some(80)).contains("│ NBECXU5Z… │ NBECXU5Z… │"), "{}", render(Some(80)));
        assert!(render(Some(120)).contains(id) && render(None).contains(id));
    }

    #[test]
    fn fields_are_aligned_at_the_colon() {
        let fields = Fields::titled("T").row("a", 1).row("long", "x").row_if("empty", "");
        assert_eq!(Block::Fields(fields).render(Style::default()), "T\n\n     a: 1\n  long: x\n");
    }
}
