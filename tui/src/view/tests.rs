use proptest::prelude::*;
use ratatui::Terminal;
use ratatui::backend::TestBackend;
use ratatui::buffer::Buffer;
use ratatui::style::Color;

use super::*;
use crate::conn::Update;
use crate::fixture::{app, moment, press, sample, servers};
use crate::options::{Options, StartView};
use crate::state::advisories::Advisory;
use crate::state::app::App;
use crate::state::steering::{PreviewMessage, Request, Response};

fn drawn(app: &App, columns: u16, rows: u16, has_color: bool) -> Buffer {
    let mut terminal = Terminal::new(TestBackend::new(columns, rows)).expect("a test backend cannot fail");
    terminal.draw(|frame| draw(frame, app, Theme::new(has_color))).expect("a test backend cannot fail");
    terminal.backend().buffer().clone()
}

fn text(app: &App, columns: u16, rows: u16) -> String {
    let buffer = drawn(app, columns, rows, false);
    let lines = (0..rows).map(|y| {
        let line: String = (0..columns).map(|x| buffer[(x, y)].symbol()).collect();
        line.trim_end().to_owned()
    });
    lines.collect::<Vec<_>>().join("\n")
}

fn connections() -> Options {
    Options { view: StartView::Connections, ..Options::default() }
}

#[test]
fn overview_in_usual_sizes() {
    insta::assert_snapshot!("overview_80x24", text(&app(&Options::default()), 80, 24));
    insta::assert_snapshot!("overview_120x40", text(&app(&Options::default()), 120, 40));
}

#[test]
fn the_overview_has_a_line_for_each_server_with_its_own_version() {
    let mut app = app(&Options::default());
    app.handle_update(Update::HiddenServers(servers(64)));
    let mut fewer = servers(65);
    fewer.reports.pop();
    "nats-rs 0.8.0".clone_into(&mut fewer.reports[0].server.identity.implementation);
    app.handle_update(Update::HiddenServers(fewer));
    insta::assert_snapshot!("overview_of_a_cluster", text(&app, 80, 24));
}

#[test]
fn overview_before_the_first_answer() {
    let empty = App::new(&Options::default(), "http://127.0.0.1:8222".to_owned()).expect("no filter");
    insta::assert_snapshot!("overview_empty", text(&empty, 80, 24));
}

#[test]
fn connections_in_usual_sizes() {
    insta::assert_snapshot!("connections_80x24", text(&app(&connections()), 80, 24));
    insta::assert_snapshot!("connections_120x40", text(&app(&connections()), 120, 40));
    insta::assert_snapshot!("connections_200x60", text(&app(&connections()), 200, 60));
}

#[test]
fn the_connections_of_a_cluster_keep_their_names_and_traffic_at_80_columns() {
    for options in [Options::default(), connections()] {
        let mut app = App::new(&options, String::new()).expect("no filter");
        let mut sample = sample(1);
        for connection in &mut sample.connections.list {
            connection.server = "nats-0".to_owned();
            connection.client.name = "a-name-that-is-longer-than-there-is-room".to_owned();
        }
        app.handle_sample(sample);
        let screen = text(&app, 80, 24);
        assert!(["NAME", "MSGS_TO", "MSGS_FROM"].iter().all(|title| screen.contains(title)), "{screen}");
    }
}

#[test]
fn connections_with_rates_subjects_and_reversed_order() {
    let mut app = app(&connections());
    press(&mut app, "s opending\nS");
    insta::assert_snapshot!("connections_rates_subjects", text(&app, 160, 20));
}

#[test]
fn connections_with_an_open_prompt_and_its_error() {
    let mut app = app(&connections());
    press(&mut app, "ocolour\n");
    insta::assert_snapshot!("connections_prompt", text(&app, 100, 16));
}

#[test]
fn connections_filtered_to_nothing() {
    let mut app = app(&connections());
    press(&mut app, "/nobody\n");
    insta::assert_snapshot!("connections_no_match", text(&app, 80, 16));
}

#[test]
fn the_detail_of_a_connection() {
    let mut app = app(&connections());
    press(&mut app, "j\n");
    insta::assert_snapshot!("connections_detail", text(&app, 100, 28));
}

fn streams() -> Options {
    Options { view: StartView::Streams, ..Options::default() }
}

#[test]
fn streams_in_usual_sizes() {
    insta::assert_snapshot!("streams_80x24", text(&app(&streams()), 80, 24));
    insta::assert_snapshot!("streams_160x24", text(&app(&streams()), 160, 24));
    insta::assert_snapshot!("streams_40x8", text(&app(&streams()), 40, 8));
}

#[test]
fn a_stream_is_gone_into_and_left_again() {
    let mut app = app(&streams());
    press(&mut app, "obytes\n");
    insta::assert_snapshot!("streams_sorted", text(&app, 120, 12));
    press(&mut app, "\n");
    insta::assert_snapshot!("consumers_of_a_stream", text(&app, 120, 24));
    press(&mut app, "/aud\n");
    assert!(!text(&app, 120, 24).contains("38s"), "the filter is that of the consumers");
    press(&mut app, "\u{1b}\u{1b}");
    assert!(text(&app, 120, 24).contains("Streams: 3"), "first the filter goes, then the list of consumers");
}

#[test]
fn the_consumers_of_all_streams_and_their_details() {
    let mut app = app(&streams());
    press(&mut app, "4");
    insta::assert_snapshot!("consumers_160x24", text(&app, 160, 24));
    press(&mut app, "jS\n");
    insta::assert_snapshot!("consumer_detail", text(&app, 100, 24));
    press(&mut app, "\u{1b}3i");
    insta::assert_snapshot!("stream_detail", text(&app, 100, 24));
}

#[test]
fn a_server_without_jetstream_says_so() {
    let mut app = app(&streams());
    let mut off = sample(64);
    off.assets = Some(crate::Assets { is_disabled: true, ..crate::Assets::default() });
    app.handle_sample(off);
    assert!(text(&app, 100, 16).contains("JetStream is disabled"));
    let unasked = App::new(&streams(), String::new()).expect("no filter");
    assert!(text(&unasked, 100, 16).contains("waiting for a response"));
}

#[test]
fn raft_groups_are_listed_sorted_and_opened() {
    use client::survey::{PeerState, RaftGroup, RaftMember};
    let member =
        |server: &str, state, lag| RaftMember { server: server.to_owned(), state, lag, ..RaftMember::default() };
    let group = |stream: &str, leader: &str, members| RaftGroup {
        group: format!("S-R3F-{stream}"),
        account: "APP".to_owned(),
        stream: stream.to_owned(),
        leader: leader.to_owned(),
        members,
        ..RaftGroup::default()
    };
    let mut app = app(&Options::default());
    app.handle_findings(crate::fixture::no_findings());
    press(&mut app, "6olag\ni");
    assert!(app.query().has_groups);
    let mut sample = servers(64);
    sample.groups = Some(vec![
        group("EVENTS", "", vec![member("east-1", PeerState::Unknown, 0), member("east-3", PeerState::Offline, 0)]),
        group(
            "ORDERS",
            "east-1",
            vec![member("east-1", PeerState::Leader, 0), member("east-2", PeerState::Lagging, 70)],
        ),
    ]);
    app.handle_servers(sample);
    press(&mut app, "i");
    insta::assert_snapshot!("raft_groups", text(&app, 100, 22));
}

#[test]
fn servers_are_listed_sorted_filtered_and_opened() {
    let mut app = app(&Options::default());
    app.handle_findings(crate::fixture::no_findings());
    press(&mut app, "5");
    app.handle_servers(servers(64));
    app.handle_servers(servers(65));
    insta::assert_snapshot!("servers_80x10", text(&app, 80, 10));
    let mut fewer = servers(66);
    fewer.reports.pop();
    app.handle_servers(fewer);
    press(&mut app, "oin\n/!east-1\ni");
    insta::assert_snapshot!("servers_detail", text(&app, 160, 22));
    press(&mut app, "\n");
    assert_eq!((app.query().server.as_deref(), app.query().is_for_all_servers), (Some("east-2"), false));
    app.handle_update(Update::Server(Box::new(sample(67)), "hub over $SYS".to_owned()));
    let overview = text(&app, 100, 30);
    assert!(!overview.contains("hub"), "a late sample of the previous server is dropped:\n{overview}");
    assert!(overview.contains("server west-1 does not respond"), "{overview}");
}

#[test]
fn stale_data_and_a_restart() {
    let mut app = app(&connections());
    let mut after = sample(3);
    after.server.identity.id = "NOTHER".to_owned();
    after.at = moment(64);
    app.handle_sample(after);
    app.handle_failure("cannot reach http://127.0.0.1:8222: connection refused".to_owned());
    app.handle_tick(moment(75));
    insta::assert_snapshot!("connections_stale", text(&app, 100, 20));
}

#[test]
fn closed_connections_show_their_reasons() {
    let mut app = app(&connections());
    press(&mut app, "xoreason\n");
    let mut closed = sample(64);
    for connection in &mut closed.connections.list {
        connection.stop = connection.last_activity;
        connection.reason =
            if connection.cid == 6 { "Slow Consumer (Pending Bytes)" } else { "Client Closed" }.to_owned();
    }
    app.handle_sample(closed);
    insta::assert_snapshot!("connections_closed", text(&app, 120, 16));
}

#[test]
fn a_frozen_screen_says_so() {
    let mut app = app(&connections());
    press(&mut app, "p");
    assert!(text(&app, 80, 24).contains("PAUSED"));
}

#[test]
fn the_flows_are_listed_by_rate_and_cannot_steer_the_terminal() {
    use client::flows::{Flow, Flows};
    use monitor_api::{FlowOutcome, FlowReceiver, Party};
    let mut app = app(&Options::default());
    press(&mut app, "w");
    assert!(app.shows_flows() && text(&app, 80, 6).contains("waiting"));
    let mut flows = Flows::default();
    for (from, subject, rate) in [("old\u{1b}[2J", "orders.legacy", 0.2), ("shop", "orders.new.*", 340.0)] {
        let mut flow = Flow { rate, ..Flow::default() };
        flow.row.from = Party::client(from, "app");
        flow.row.to.subject = subject.to_owned();
        flow.row.messages = (rate * 60.0) as u64;
        if from == "shop" {
            flow.receivers.push(FlowReceiver { party: Party::client("pricing", "app"), connections: 3 });
        } else {
            flow.row.outcome = FlowOutcome::NoSubscriber;
        }
        flows.flows.push(flow);
    }
    flows.silent.insert("n3".to_owned());
    app.handle_update(Update::Flows(vec![Ok(flows)]));
    insta::assert_snapshot!("flows", text(&app, 90, 7));
}

#[test]
fn the_help_screen() {
    let mut app = app(&Options::default());
    press(&mut app, "?");
    insta::assert_snapshot!("help", text(&app, 90, 34));
    press(&mut app, "o");
    assert!(text(&app, 90, 34).contains("Overview"), "any key closes the help");
    press(&mut app, "?");
    assert!(!text(&app, 80, 24).contains("  raft "));
    press(&mut app, "Gjjj");
    assert!(text(&app, 80, 24).contains("  raft "));
    press(&mut app, "k");
    assert!(!text(&app, 80, 24).contains("  raft "), "it scrolls no further than its end");
}

#[test]
fn all_problems_are_listed_with_their_next_steps() {
    use client::diagnosis::{Diagnosis, Finding, Rule, Severity};
    let finding = |number| Finding {
        severity: Severity::Warning,
        rule: Rule::Consumer,
        about: Default::default(),
        summary: format!("consumer c{number} is stalled"),
        evidence: vec!["a fact ".repeat(15)],
        advice: "Start a worker.".to_owned(),
        command: format!("nats-rs consumer why S c{number}"),
    };
    let mut app = app(&Options::default());
    let diagnosis = Diagnosis { findings: (0..70).map(finding).collect(), ..Diagnosis::default() };
    app.handle_findings(crate::Findings { diagnosis: Ok(diagnosis), is_partial: false });
    assert!(text(&app, 80, 24).contains("and 67 more; press ! to list all"));
    press(&mut app, "!G");
    let end = text(&app, 80, 24);
    assert!(end.starts_with("Problems: 71") && end.contains("Next: nats-rs consumer why S c69"), "{end}");
}

#[test]
fn long_names_give_way_to_states() {
    let (mut app, mut next) = (app(&streams()), sample(64));
    let assets = next.assets.as_mut().unwrap();
    for consumer in assets.consumers.iter_mut().flatten() {
        consumer.id.stream.name = "PAYMENT_EVENTS_EU_WEST".repeat(3);
        consumer.id.name.insert_str(0, "invoice-generator-production-");
        consumer.info.paused = true;
    }
    let id = crate::state::assets::StreamId { name: "ARCHIVE_".repeat(9), ..assets.streams[0].id.clone() };
    assets.streams.push(crate::state::assets::Stream::offline(id, "no report of it from n3".to_owned()));
    app.handle_sample(next);
    press(&mut app, "i");
    insta::assert_snapshot!("streams_offline", text(&app, 80, 24));
    press(&mut app, "i4");
    insta::assert_snapshot!("consumers_long_names", text(&app, 80, 10));
}

#[test]
fn the_error_of_a_prompt_is_shown_in_full() {
    let mut app = app(&Options::default());
    press(&mut app, "/colour>1\n");
    let error = app.prompt().and_then(|prompt| prompt.error.clone()).expect("no such field");
    let screen = text(&app, 80, 24);
    assert!(error.len() > 80 && screen.replace('\n', " ").contains(&error), "{screen}");
    assert!(screen.ends_with("filter: colour>1_"), "{screen}");
}

#[test]
fn graphs_continue_while_their_view_is_hidden() {
    let mut app = app(&Options::default());
    for (keys, seconds) in [("1", [65, 70]), ("5", [75, 80]), ("3", [85, 90])] {
        press(&mut app, keys);
        for second in seconds {
            app.handle_sample(crate::conn::Sample { assets: None, ..sample(second - 1) });
            app.handle_update(Update::HiddenServer(Box::new(sample(second))));
        }
    }
    press(&mut app, "4i");
    insta::assert_snapshot!("consumer_history", text(&app, 80, 24));
}

#[test]
fn small_terminals_drop_panels() {
    insta::assert_snapshot!("overview_40x10", text(&app(&Options::default()), 40, 10));
    insta::assert_snapshot!("connections_40x8", text(&app(&connections()), 40, 8));
    assert!(text(&app(&Options::default()), 12, 3).contains("terminal to"));
}

#[test]
fn without_colours_no_cell_has_one() {
    let mut app = app(&Options::default());
    app.handle_failure("trouble".to_owned());
    let has_color =
        |buffer: &Buffer| buffer.content().iter().any(|cell| cell.fg != Color::Reset || cell.bg != Color::Reset);
    assert!(!has_color(&drawn(&app, 120, 40, false)));
    assert!(has_color(&drawn(&app, 120, 40, true)));
}

#[test]
fn names_of_clients_cannot_write_escapes() {
    assert!(!text(&app(&connections()), 200, 40).contains('\u{1b}'));
}

#[test]
fn ten_thousand_connections_are_drawn_a_page_at_a_time() {
    let mut app = app(&connections());
    let mut many = sample(64);
    let pattern = many.connections.list[0].clone();
    many.connections.list = (0..10_000).map(|cid| crate::Connection { cid, ..pattern.clone() }).collect();
    many.connections.total = 10_000;
    app.handle_sample(many);
    press(&mut app, "G");
    assert!(text(&app, 120, 40).contains("9999"));
}

#[test]
fn messages_and_advisories_cannot_steer_the_terminal() {
    let mut app = app(&Options::default());
    let (time, hostile) = (app.board().server.identity.now.unwrap(), "a\u{1b}[2J\u{202e}\r\nb".to_owned());
    let json = serde_json::json!({"stream": hostile}).to_string();
    app.handle_advisories(vec![Advisory::decode(
        "A",
        "$JS.EVENT.ADVISORY.STREAM.QUORUM_LOST.S",
        json.as_bytes(),
        time,
    )]);
    insta::assert_snapshot!("overview_with_advisory", text(&app, 80, 24));
    press(&mut app, "3mL");
    let Some(Request::Preview(target)) = app.poll_request() else { panic!("no preview is requested") };
    let message = PreviewMessage { seq: 7, time, subject: hostile.clone(), bytes: 11, text: hostile };
    app.handle_response(Response::Preview(target, Ok(vec![message])));
    insta::assert_snapshot!("preview_and_question", text(&app, 80, 24));
}

proptest! {
    #[test]
    fn no_size_and_no_key_breaks_a_frame(
        columns in 0u16..250, rows in 0u16..80, keys in "[qo?!hsn/dbxSpf12345iamPRLy \\n\u{1b}\u{8}jkgGa>=1-9]{0,24}",
    ) {
        let mut app = app(&Options::default());
app.handle_servers(servers(63));
        press(&mut app, &keys);
        app.handle_resize(columns, rows);
        let _ = drawn(&app, columns, rows, true);
    }
}
