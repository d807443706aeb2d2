//! One server as a whole, and a line for each of the others: facts, problems, advisories, traffic, and the first connections.

use ratatui::Frame;
use ratatui::layout::{Constraint, Layout, Rect};
use ratatui::style::Style;
use ratatui::text::Line;
use ratatui::widgets::{Block, Paragraph};

use super::header::labelled;
use super::{connections, draw_warnings, header, problems_note, warning_rows};
use crate::format::{bytes, clean, count, shortened, uptime, whole, width};
use crate::state::app::App;
use crate::state::board::Board;
use crate::state::server::Load;
use crate::style::Theme;

const FACT_ROWS: u16 = 6;
/// Four lines of sparklines and a border.
const TRAFFIC_ROWS: u16 = 6;
const PROBLEM_ROWS_MAX: usize = 5;
const ADVISORY_ROWS_MAX: usize = 5;
const NAME_COLUMNS_MAX: usize = 16;
const TABLE_ROWS_MIN: u16 = 4;

pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    let found = warning_rows(app, area.width.saturating_sub(2), PROBLEM_ROWS_MAX).max(1) as u16 + 2;
    let server_lines = server_lines(app);
    let [facts, problems, servers, traffic] = heights(area.height, found, server_lines.len());
    let rest = area.height - facts - problems - servers - traffic;
    let advisories = app.board().advisories.iter().len().min(ADVISORY_ROWS_MAX) as u16;
    let advisories = if advisories > 0 && rest > 2 { rest.min(advisories + 2) } else { 0 };
    let list = if rest - advisories > TABLE_ROWS_MIN { rest - advisories } else { 0 };
    let [facts, servers, problems, advisories, traffic, list] = Layout::vertical([
        Constraint::Length(facts),
        Constraint::Length(servers),
        Constraint::Length(problems),
        Constraint::Length(advisories),
        Constraint::Length(traffic),
        Constraint::Length(list),
    ])
    .areas(area);
    draw_facts(frame, facts, app, theme);
    draw_servers(frame, servers, server_lines, theme);
    draw_problems(frame, problems, app, theme);
    super::advisories::draw(frame, advisories, app, theme, 0);
    draw_traffic(frame, traffic, app, theme);
    draw_connections(frame, list, app, theme);
}

/// Rows of facts, problems, servers and traffic: problems come first when room is short, then facts, then servers.
fn heights(rows: u16, problems_wanted: u16, server_count: usize) -> [u16; 4] {
    let problems = problems_wanted.min(rows);
    let facts = if rows - problems >= FACT_ROWS { FACT_ROWS } else { 0 };
    let rest = rows - problems - facts;
    let servers_wanted = u16::try_from(server_count + 2).unwrap_or(u16::MAX);
    let servers = if server_count > 1 && rest > 2 { servers_wanted.min(rest) } else { 0 };
    let traffic = if rest - servers >= TRAFFIC_ROWS { TRAFFIC_ROWS } else { 0 };
    [facts, problems, servers, traffic]
}

/// Returns a line for each server, first for those that do not respond.
fn server_lines(app: &App) -> Vec<String> {
    let servers = &app.board().servers;
    let mut rows: Vec<_> = servers.silent_names().into_iter().map(|name| (name, "no response".to_owned())).collect();
    for row in servers.responding() {
        let server = &row.report.server;
        let facts = format!(
            "{:13}  conns {:>5}  in/s {:>6}  CPU {:>3.0}%  mem {:>6}",
            clean(server.identity.shown_version()),
            count(server.load.connections, false),
            count(whole(row.rates.unwrap_or_default().in_msgs), false),
            server.load.cpu_percent,
            bytes(server.load.memory_bytes, false),
        );
        rows.push((row.name(), facts));
    }
    let columns = rows.iter().map(|(name, _)| width(name)).max().unwrap_or(0).min(NAME_COLUMNS_MAX);
    let line =
        |(name, facts): (&str, String)| format!("{:columns$}  {facts}", shortened(clean(name).into_owned(), columns));
    rows.into_iter().map(line).collect()
}

fn draw_servers(frame: &mut Frame<'_>, area: Rect, lines: Vec<String>, theme: Theme) {
    if area.height == 0 {
        return;
    }
    let room = usize::from(area.height - 2);
    let title = if lines.len() > room {
        format!(" {room} of {} servers; 5 lists all ", lines.len())
    } else {
        " Servers ".to_owned()
    };
    let block = Block::bordered().title(title).title_style(theme.title());
    frame.render_widget(Paragraph::new(lines.into_iter().map(Line::from).collect::<Vec<_>>()).block(block), area);
}

fn draw_facts(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    if area.height == 0 {
        return;
    }
    let style = if app.is_stale() { theme.stale() } else { Style::new() };
    let block = Block::bordered().title(format!(" {} ", header::server_name(app.board()))).title_style(theme.title());
    frame.render_widget(Paragraph::new(fact_lines(app.board(), theme)).style(style).block(block), area);
}

fn fact_lines(board: &Board, theme: Theme) -> Vec<Line<'static>> {
    let identity = &board.server.identity;
    let load = &board.server.load;
    let text = |value: &str| if value.is_empty() { "-".to_owned() } else { clean(value).into_owned() };
    let yes_no = |is: bool| if is { "on" } else { "off" }.to_owned();
    vec![
        labelled(
            theme,
            &[
                ("version ", text(identity.shown_version())),
                ("uptime ", text(&uptime(&identity.uptime))),
                ("cluster ", text(&identity.cluster)),
                ("JetStream ", yes_no(identity.has_jetstream)),
            ],
        ),
        labelled(
            theme,
            &[("CPU ", format!("{:.1}% of {} cores", load.cpu_percent, load.cores)), ("memory ", memory(load))],
        ),
        labelled(
            theme,
            &[
                ("connections ", format!("{} of {}", load.connections, limit(load.connections_max))),
                ("since start ", load.connections_total.to_string()),
                ("subscriptions ", load.subscriptions.to_string()),
                ("routes ", load.routes.to_string()),
                ("leafnodes ", load.leafnodes.to_string()),
            ],
        ),
        labelled(
            theme,
            &[
                ("slow consumers ", load.slow_consumers.to_string()),
                ("stale connections ", load.stale_connections.to_string()),
                ("stalled clients ", load.stalled_clients.to_string()),
            ],
        ),
    ]
}

/// The largest uses come first, because a narrow terminal cuts the line.
fn memory(load: &Load) -> String {
    let resident = bytes(load.memory_bytes, false);
    let Some((budget, mut uses)) = load.budget else { return resident };
    uses.sort_by_key(|(_, used)| std::cmp::Reverse(*used));
    let uses =
        uses.iter().filter(|(_, used)| *used > 0).map(|(what, used)| format!("  {what} {}", bytes(*used, false)));
    format!("{resident} of {}{}", bytes(budget, false), uses.collect::<String>())
}

fn limit(value: u64) -> String {
    if value == 0 { "unlimited".to_owned() } else { value.to_string() }
}

fn draw_problems(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    let block = Block::bordered().title(" Problems ").title_style(theme.title());
    let inside = block.inner(area);
    frame.render_widget(block, area);
    if app.warnings().is_empty() {
        frame.render_widget(Paragraph::new(problems_note(app)), inside);
    } else {
        draw_warnings(frame, inside, app, theme);
    }
}

fn draw_traffic(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    if area.height == 0 {
        return;
    }
    let board = app.board();
    let title =
        if board.server.system_traffic.is_some() { " Traffic without the system account " } else { " Traffic " };
    let block = Block::bordered().title(title).title_style(theme.title());
    let inside = block.inner(area);
    frame.render_widget(block, area);
    super::graphs::draw(frame, inside, app, &board.traffic_trend.of(&board.rates), theme);
}

fn draw_connections(frame: &mut Frame<'_>, area: Rect, app: &App, theme: Theme) {
    if area.height == 0 {
        return;
    }
    let block = Block::bordered().title(connections::title_line(app, theme));
    let inside = block.inner(area);
    frame.render_widget(block, area);
    connections::draw_table(frame, inside, app, theme);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn panels_never_need_more_rows_than_there_are() {
        for rows in 0..100 {
            for (problems, servers) in (3..=7).zip([0, 2, 3, 9, 1000]) {
                let parts = heights(rows, problems, servers);
                assert!(parts.iter().sum::<u16>() <= rows, "{rows} {problems} {parts:?}");
            }
        }
    }

    #[test]
    fn a_usual_terminal_has_room_for_all_panels() {
        assert!(heights(22, 3, 5).iter().all(|rows| *rows > 0));
    }

    #[test]
    fn the_largest_use_of_the_memory_budget_comes_first() {
        let uses = monitor_api::MemoryBudgetVarz { caches: 100, deliveries: 200, ..Default::default() }.uses();
        let load = Load { memory_bytes: 500, budget: Some((900, uses)), ..Load::default() };
        assert_eq!(memory(&load), "500 of 900  deliveries 200  caches 100");
    }
}
