//! The lists of the screens: what passes their filters, in which order, and which row is selected.

use client::survey::RaftGroup;

use super::{App, Overlay, Screen};
use crate::columns::{self, Listed, Names};
use crate::input::Motion;
use crate::options::Options;
use crate::state::assets::{ConsumerId, ConsumerRow, StreamId, StreamRow};
use crate::state::board::Row;
use crate::state::filter::Filter;
use crate::state::list::{Arrangement, Keyed, List, moved};
use crate::state::servers::ServerRow;
use crate::state::sort::{SortKey, order_named};

/// Rows of a frame that are not rows of the table, roughly; only the length of a page depends on it.
const FRAME_ROWS: u16 = 14;

/// How each list is shown.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lists {
    pub(crate) connections: List<crate::state::board::ConnectionKey>,
    pub(crate) streams: List<StreamId>,
    pub(crate) consumers: List<ConsumerId>,
    pub(crate) servers: List<String>,
    pub(crate) groups: List<[String; 3]>,
    /// The stream whose consumers alone are shown.
    pub(crate) scope: Option<StreamId>,
}

impl Lists {
    /// The filter, the order and the direction of `options` are those of its first screen.
    pub(super) fn new(options: &Options) -> Result<Self, String> {
        let screen = options.view.screen();
        let filter = Filter::parse(&options.filter, Names::of(screen))?;
        let mut lists = Self::default();
        *lists.arrangement_mut(screen) =
            Arrangement { filter, order: options.list_sort, is_reversed: options.is_reversed };
        Ok(lists)
    }

    const fn arrangement(&self, screen: Screen) -> &Arrangement {
        match screen {
            Screen::Overview | Screen::Connections => &self.connections.arrangement,
            Screen::Streams => &self.streams.arrangement,
            Screen::Consumers => &self.consumers.arrangement,
            Screen::Servers => &self.servers.arrangement,
            Screen::Raft => &self.groups.arrangement,
        }
    }

    const fn arrangement_mut(&mut self, screen: Screen) -> &mut Arrangement {
        match screen {
            Screen::Overview | Screen::Connections => &mut self.connections.arrangement,
            Screen::Streams => &mut self.streams.arrangement,
            Screen::Consumers => &mut self.consumers.arrangement,
            Screen::Servers => &mut self.servers.arrangement,
            Screen::Raft => &mut self.groups.arrangement,
        }
    }
}

impl App {
    pub(crate) const fn lists(&self) -> &Lists {
        &self.lists
    }

    /// The filter of the list on the screen, as it was typed.
    pub(crate) fn filter_text(&self) -> &str {
        self.lists.arrangement(self.screen).filter.text()
    }

    /// The order of the list on the screen.
    pub(crate) fn sort_name(&self) -> &'static str {
        self.order_of(self.screen)
    }

    pub(super) fn order_of(&self, screen: Screen) -> &'static str {
        if screen.lists_connections() {
            return self.query.sort.name();
        }
        self.lists.arrangement(screen).order.unwrap_or(Names::of(screen).orders[0])
    }

    /// Whether the order of the list on the screen is turned round.
    pub(crate) const fn is_reversed(&self) -> bool {
        self.lists.arrangement(self.screen).is_reversed
    }

    /// Returns the rows that pass the filter of `screen`, in its order.
    fn arrange<'a, R: Listed>(&self, screen: Screen, rows: &'a [R]) -> Vec<&'a R> {
        let arrangement = self.lists.arrangement(screen);
        let mut rows = columns::filtered(self, rows, &arrangement.filter);
        let compare = columns::comparison::<R>(self.order_of(screen));
        rows.sort_by(|a, b| compare(a, b));
        if arrangement.is_reversed {
            rows.reverse();
        }
        rows
    }

    pub(crate) fn visible_rows(&self) -> Vec<&Row> {
        self.arrange(Screen::Connections, &self.board().rows)
    }

    pub(crate) fn visible_streams(&self) -> Vec<&StreamRow> {
        self.arrange(Screen::Streams, self.board().streams())
    }

    /// Only those of one stream, if the user has opened one.
    pub(crate) fn visible_consumers(&self) -> Vec<&ConsumerRow> {
        let mut rows = self.arrange(Screen::Consumers, self.board().consumers());
        if let Some(stream) = &self.lists.scope {
            rows.retain(|row| row.consumer.id.stream == *stream);
        }
        rows
    }

    pub(crate) fn visible_servers(&self) -> Vec<&ServerRow> {
        self.arrange(Screen::Servers, &self.board().servers.rows)
    }

    pub(crate) fn visible_groups(&self) -> Vec<&RaftGroup> {
        self.arrange(Screen::Raft, self.board().servers.groups.as_deref().unwrap_or_default())
    }

    /// Position of the selected connection among `rows`; the place where it was when it is gone.
    pub(crate) fn selected_index(&self, rows: &[&Row]) -> Option<usize> {
        self.lists.connections.position(rows)
    }

    pub(crate) fn selected_stream(&self) -> Option<&StreamRow> {
        self.lists.streams.selected(&self.visible_streams())
    }

    pub(crate) fn selected_server(&self) -> Option<&ServerRow> {
        self.lists.servers.selected(&self.visible_servers())
    }

    pub(crate) fn selected_group(&self) -> Option<&RaftGroup> {
        self.lists.groups.selected(&self.visible_groups())
    }

    pub(crate) fn selected_consumer(&self) -> Option<&ConsumerRow> {
        self.lists.consumers.selected(&self.visible_consumers())
    }

    pub(super) fn reverse(&mut self) {
        let arrangement = self.lists.arrangement_mut(self.screen);
        arrangement.is_reversed = !arrangement.is_reversed;
    }

    pub(super) fn set_filter(&mut self, text: &str) -> Result<(), String> {
        self.lists.arrangement_mut(self.screen).filter = Filter::parse(text, Names::of(self.screen))?;
        Ok(())
    }

    pub(super) fn drop_filter(&mut self) {
        self.lists.arrangement_mut(self.screen).filter = Filter::default();
    }

    /// Orders the list on the screen by the field that `text` names.
    pub(super) fn sort_by(&mut self, text: &str) -> Result<(), String> {
        if self.screen.lists_connections() {
            return self.set_sort(text.parse::<SortKey>().map_err(|error| error.to_string())?);
        }
        let order = order_named(text, Names::of(self.screen).orders).map_err(|error| error.to_string())?;
        self.lists.arrangement_mut(self.screen).order = Some(order);
        Ok(())
    }

    pub(super) const fn has_selection(&self) -> bool {
        match self.screen {
            Screen::Overview | Screen::Connections => self.lists.connections.has_selection(),
            Screen::Streams => self.lists.streams.has_selection(),
            Screen::Servers => self.lists.servers.has_selection(),
            Screen::Raft => self.lists.groups.has_selection(),
            Screen::Consumers => self.lists.consumers.has_selection(),
        }
    }

    /// Ties the selection to the row that it stands on.
    pub(super) fn select_current(&mut self) {
        self.select(|at, _| at);
    }

    pub(super) fn move_selection(&mut self, motion: Motion) {
        let page = usize::from(self.rows_visible.saturating_sub(FRAME_ROWS).max(1));
        if let Overlay::Advisories { first } = self.overlay {
            let length = self.board().advisories.iter().len();
            self.overlay = Overlay::Advisories { first: moved(motion, first, length, page) };
        } else {
            self.select(|at, length| moved(motion, at, length, page));
        }
    }

    /// Selects the row that `target` names, given the selected position and the number of rows.
    fn select(&mut self, target: impl Fn(usize, usize) -> usize) {
        match self.screen {
            Screen::Overview | Screen::Connections => {
                let rows = self.visible_rows();
                let (key, index) = chosen(&rows, self.lists.connections.position(&rows), target);
                self.lists.connections.select(key, index);
            }
            Screen::Streams => {
                let rows = self.visible_streams();
                let (key, index) = chosen(&rows, self.lists.streams.position(&rows), target);
                self.lists.streams.select(key, index);
            }
            Screen::Servers => {
                let rows = self.visible_servers();
                let (key, index) = chosen(&rows, self.lists.servers.position(&rows), target);
                self.lists.servers.select(key, index);
            }
            Screen::Raft => {
                let rows = self.visible_groups();
                let (key, index) = chosen(&rows, self.lists.groups.position(&rows), target);
                self.lists.groups.select(key, index);
            }
            Screen::Consumers => {
                let rows = self.visible_consumers();
                let (key, index) = chosen(&rows, self.lists.consumers.position(&rows), target);
                self.lists.consumers.select(key, index);
            }
        }
    }

    /// Whether a panel about the selected row is open.
    pub(crate) fn is_detail_open(&self) -> bool {
        self.overlay == Overlay::Detail
    }
}

fn chosen<R: Keyed>(
    rows: &[&R],
    position: Option<usize>,
    target: impl Fn(usize, usize) -> usize,
) -> (Option<R::Key>, usize) {
    let index = position.map_or(0, |at| target(at, rows.len()));
    (rows.get(index).map(|row| row.key()), index)
}
