//! Keys and what they do. The table is also the help screen.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

/// A key press as the terminal library reports it.
pub type Key = KeyEvent;

/// What a key asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Leave the program.
    Quit,
    /// Leave the program as Ctrl-C ends others.
    Interrupt,
    /// Show or hide the help screen.
    Help,
    /// Show the next screen.
    NextScreen,
    /// Show the overview.
    Overview,
    /// Show the connections.
    Connections,
    /// Show the streams.
    Streams,
    /// Show the consumers.
    Consumers,
    /// Show all servers.
    Servers,
    /// Show the Raft groups.
    Raft,
    /// Ask for a sort key.
    Sort,
    /// Turn the order round.
    Reverse,
    /// Ask for the number of connections.
    Limit,
    /// Ask for a filter.
    Filter,
    /// Show or hide subjects.
    Subscriptions,
    /// Show host names or addresses.
    Lookup,
    /// Show plain or short numbers.
    Raw,
    /// Show rates or totals of connections.
    Rates,
    /// Freeze or thaw the screen.
    Pause,
    /// Open, closed, all connections.
    State,
    /// Take a sample now.
    Refresh,
    /// Go into the selected row.
    Enter,
    /// Show everything about the selected row.
    Detail,
    /// Show or hide all problems.
    Problems,
    /// Show or hide the advisories.
    Advisories,
    /// Show the flows.
    Flows,
    /// Show or hide messages of the selected stream or consumer.
    Messages,
    /// Ask whether to pause the selected consumer.
    PauseConsumer,
    /// Ask whether to resume it.
    ResumeConsumer,
    /// Ask whether the leader of the selected row should step down.
    StepDown,
    /// Leave a panel, drop the filter, or go back to the streams.
    Back,
    /// Move the selection.
    Move(Motion),
}

/// How far the selection moves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Motion {
    /// One row up.
    Up,
    /// One row down.
    Down,
    PageUp,
    PageDown,
    /// To the first row.
    First,
    /// To the last row.
    Last,
}

/// All keys with what they do, in the order of the help screen.
pub(crate) const BINDINGS: [(&str, &str); 22] = [
    ("q, Ctrl-C", "quit"),
    ("?, h", "this help"),
    ("1-6, Tab", "overview, conns, streams, consumers, servers, Raft; next"),
    ("Up, Down, k, j", "move the selection; also PgUp, PgDn, Home, End, g, G"),
    ("Enter", "open a stream's consumers or a server; elsewhere like i"),
    ("i", "details and graphs of the selected row"),
    ("m", "messages of the selected stream or consumer"),
    ("!", "all problems, with their causes and next steps"),
    ("a", "recent advisories"),
    ("w", "flows: who publishes to which subjects, and who receives them"),
    ("Esc", "close a panel, clear the filter, return to the streams"),
    ("P, R", "pause or resume the selected consumer, after a question"),
    ("L", "let the leader of the row step down, after a question"),
    ("o, S", "sort by a field (type its first letters); reverse"),
    ("/", "filter: words, !word, field=text, field>number"),
    ("n", "connections: maximum number to query"),
    ("s, d", "connections: show subjects; look up host names"),
    ("space", "connections: show rates instead of totals"),
    ("x", "connections: open, closed or all"),
    ("b", "exact numbers"),
    ("p, f", "freeze the screen (sampling continues)"),
    ("r", "refresh now"),
];

/// What `key` asks for when no prompt is open.
pub(crate) fn action_for(key: Key) -> Option<Action> {
    if key.modifiers.contains(KeyModifiers::CONTROL) {
        return (key.code == KeyCode::Char('c')).then_some(Action::Interrupt);
    }
    if let KeyCode::Char(letter) = key.code {
        return letter_action(letter);
    }
    motion_for(key.code).map(Action::Move).or_else(|| named_action(key.code))
}

fn letter_action(letter: char) -> Option<Action> {
    Some(match letter {
        'q' => Action::Quit,
        '?' | 'h' => Action::Help,
        '1' => Action::Overview,
        '2' => Action::Connections,
        '3' => Action::Streams,
        '4' => Action::Consumers,
        '5' => Action::Servers,
        '6' => Action::Raft,
        'i' => Action::Detail,
        '!' => Action::Problems,
        'a' => Action::Advisories,
        'w' => Action::Flows,
        'm' => Action::Messages,
        'P' => Action::PauseConsumer,
        'R' => Action::ResumeConsumer,
        'L' => Action::StepDown,
        'o' => Action::Sort,
        'S' => Action::Reverse,
        'n' => Action::Limit,
        '/' => Action::Filter,
        's' => Action::Subscriptions,
        'd' => Action::Lookup,
        'b' => Action::Raw,
        ' ' => Action::Rates,
        'p' | 'f' => Action::Pause,
        'x' => Action::State,
        'r' => Action::Refresh,
        'k' => Action::Move(Motion::Up),
        'j' => Action::Move(Motion::Down),
        'g' => Action::Move(Motion::First),
        'G' => Action::Move(Motion::Last),
        _ => return None,
    })
}

fn named_action(code: KeyCode) -> Option<Action> {
    if code == KeyCode::Tab {
        Some(Action::NextScreen)
    } else if code == KeyCode::Enter {
        Some(Action::Enter)
    } else if code == KeyCode::Esc {
        Some(Action::Back)
    } else {
        None
    }
}

fn motion_for(code: KeyCode) -> Option<Motion> {
    const MOTIONS: [(KeyCode, Motion); 6] = [
        (KeyCode::Up, Motion::Up),
        (KeyCode::Down, Motion::Down),
        (KeyCode::PageUp, Motion::PageUp),
        (KeyCode::PageDown, Motion::PageDown),
        (KeyCode::Home, Motion::First),
        (KeyCode::End, Motion::Last),
    ];
    MOTIONS.into_iter().find(|(known, _)| *known == code).map(|(_, motion)| motion)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn press(code: KeyCode) -> Option<Action> {
        action_for(KeyEvent::new(code, KeyModifiers::NONE))
    }

    #[test]
    fn the_keys_of_nats_top_keep_their_meaning() {
        let expected = [
            ('o', Action::Sort),
            ('n', Action::Limit),
            ('s', Action::Subscriptions),
            ('d', Action::Lookup),
            ('b', Action::Raw),
            (' ', Action::Rates),
            ('?', Action::Help),
            ('h', Action::Help),
            ('q', Action::Quit),
        ];
        for (letter, action) in expected {
            assert_eq!(press(KeyCode::Char(letter)), Some(action), "{letter}");
        }
    }

    #[test]
    fn control_keys_are_not_letters() {
        let control = |letter| action_for(KeyEvent::new(KeyCode::Char(letter), KeyModifiers::CONTROL));
        assert_eq!(control('c'), Some(Action::Interrupt));
        assert_eq!(control('s'), None);
    }
}
