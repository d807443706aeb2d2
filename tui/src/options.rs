//! How a dashboard starts; most of it can be changed by keys while it runs.

use std::time::Duration;

use crate::columns::Names;
use crate::state::app::Screen;
use crate::state::connection::ConnectionState;
use crate::state::sort::{SortKey, UnknownSortKey, order_named};
use crate::style::ColorChoice;

/// The most connections that are asked for in one request.
pub(crate) const LIMIT_MAX: u32 = 65_536;

/// Settings of a dashboard or of a snapshot.
#[derive(Clone, Debug)]
pub struct Options {
    /// The most connections to ask for; the server's own default is 1024.
    pub limit: u32,
    /// The order in which connections are asked for and shown.
    pub sort: SortKey,
    /// The order of a first screen that lists something else, unless that is its default. See [`Options::sort_by`].
    pub list_sort: Option<&'static str>,
    /// Whether the order of the first screen is turned round.
    pub is_reversed: bool,
    /// Open, closed or all connections.
    pub state: ConnectionState,
    /// Time between two samples; at least 100 ms are used.
    pub interval: Duration,
    /// Ends after so many samples.
    pub refreshes_max: Option<u32>,
    /// Shows host names instead of addresses.
    pub has_lookup: bool,
    /// Shows plain numbers instead of `1.5K`.
    pub is_raw: bool,
    /// Shows the subjects of subscriptions.
    pub has_subscriptions: bool,
    /// Only what passes this filter is shown on the first screen.
    pub filter: String,
    /// The first screen.
    pub view: StartView,
    pub color: ColorChoice,
    /// Forbids pauses, resumes and step-downs.
    pub is_read_only: bool,
    /// What the commands in findings need to reach the same servers.
    pub connection_flags: client::ConnectionFlags,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            limit: 1024,
            sort: SortKey::default(),
            list_sort: None,
            is_reversed: false,
            state: ConnectionState::Open,
            interval: Duration::from_secs(1),
            refreshes_max: None,
            has_lookup: false,
            is_raw: false,
            has_subscriptions: false,
            filter: String::new(),
            view: StartView::Overview,
            color: ColorChoice::Auto,
            is_read_only: false,
            connection_flags: client::ConnectionFlags::default(),
        }
    }
}

impl Options {
    /// Orders the first screen by a name, or by the beginning of exactly one name.
    pub fn sort_by(&mut self, text: &str) -> Result<(), UnknownSortKey> {
        if self.view.screen().lists_connections() {
            self.sort = text.parse()?;
        } else {
            self.list_sort = Some(order_named(text, Names::of(self.view.screen()).orders)?);
        }
        Ok(())
    }
}

/// The screen that is shown first.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum StartView {
    /// The server as a whole.
    #[default]
    Overview,
    /// The table of connections.
    Connections,
    /// The streams of all accounts.
    Streams,
    Consumers,
    /// All servers that share the system account.
    Servers,
    /// The Raft groups of those servers.
    Raft,
}

impl StartView {
    pub(crate) const fn screen(self) -> Screen {
        match self {
            Self::Overview => Screen::Overview,
            Self::Connections => Screen::Connections,
            Self::Streams => Screen::Streams,
            Self::Consumers => Screen::Consumers,
            Self::Servers => Screen::Servers,
            Self::Raft => Screen::Raft,
        }
    }
}
