//! Connects the selected row with changes and previews.

use super::{App, Overlay, Screen};
use crate::state::assets::StreamId;
use crate::state::steering::{Change, Instance, Request, Response, Steering, Target};

impl App {
    pub(crate) const fn steering(&self) -> &Steering {
        &self.steering
    }

    pub(crate) fn poll_request(&mut self) -> Option<Request> {
        self.steering.poll_request()
    }

    /// Takes in a response. After a change, the next sample is due at once.
    pub(crate) fn handle_response(&mut self, response: Response) {
        if matches!(response, Response::Changed(_)) {
            self.query.serial = self.query.serial.wrapping_add(1);
        }
        self.steering.handle_response(response);
    }

    pub(super) fn propose(&mut self, change: Change) {
        self.select_current();
        let is_list_shown = !matches!(self.overlay, Overlay::Advisories { .. });
        self.steering.propose(self.target().filter(|_| is_list_shown), change);
    }

    pub(super) fn toggle_preview(&mut self) {
        self.select_current();
        if self.overlay == Overlay::Messages {
            self.overlay = Overlay::None;
        } else if self.previewed().is_some() {
            self.overlay = Overlay::Messages;
        } else {
            self.steering.refuse("select a stream or a consumer (3, 4)");
        }
    }

    /// Lets the preview follow the selection, and closes it where there is none.
    pub(super) fn update_preview(&mut self) {
        let target = if self.overlay == Overlay::Messages { self.previewed() } else { None };
        if self.overlay == Overlay::Messages && target.is_none() {
            self.overlay = Overlay::None;
        }
        self.steering.show(target);
    }

    fn previewed(&self) -> Option<Target> {
        self.target().filter(|target| target.instance != Instance::Meta)
    }

    fn target(&self) -> Option<Target> {
        let (row, consumer) = match self.screen {
            Screen::Overview | Screen::Connections | Screen::Servers => return None,
            Screen::Streams => (self.selected_stream()?, None),
            Screen::Consumers => {
                let id = &self.selected_consumer()?.consumer.id;
                let streams = &self.board().assets.as_ref()?.streams;
                (streams.iter().find(|row| row.stream.id == id.stream)?, Some(id.name.clone()))
            }
            Screen::Raft => {
                let group = self.selected_group()?.clone();
                return Some(Target {
                    instance: if group.is_meta() { Instance::Meta } else { Instance::Group(group.group) },
                    domain: group.domain,
                    stream: StreamId { account: group.account.clone(), name: group.stream, account_id: group.account },
                    consumer: Some(group.consumer).filter(|name| !name.is_empty()),
                });
            }
        };
        let stream = &row.stream;
        let instance = Instance::Created(row.stream.created);
        Some(Target { domain: stream.domain.clone(), stream: stream.id.clone(), consumer, instance })
    }
}
