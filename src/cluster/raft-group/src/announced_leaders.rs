//! [`AnnouncedLeaders`]: which server leads which group, as the leaders have announced it.

use std::collections::BTreeMap;

use crate::{Leaders, Leadership, RaftContext, ServerId, StreamId};

/// The claims of all servers, also of this one. A leader that was cut off may still claim a group that has a newer one.
#[derive(Debug, Default)]
pub struct AnnouncedLeaders(BTreeMap<(StreamId, ServerId), Leadership>);

/// What a server says about all its leaderships, although none of them has changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Claims {
    /// It leads none of the groups, so their followers elect other leaders.
    Withdrawn,
    /// It leads them.
    Renewed,
}

impl AnnouncedLeaders {
    /// Returns the server with the newest claim to a stream, if it is live.
    pub fn leader(&self, stream: StreamId, context: RaftContext<'_>) -> Option<ServerId> {
        let claims = self.0.range((stream, ServerId(0))..=(stream, ServerId(u64::MAX)));
        let ((_, newest), _) = claims.max_by_key(|(_, claim)| (claim.group, claim.term))?;
        context.is_live(*newest).then_some(*newest)
    }

    /// Returns the streams that a server claims, in order.
    pub fn streams_of(&self, server: ServerId) -> Vec<StreamId> {
        self.claims_of(server).map(|claim| claim.stream).collect()
    }

    /// Returns the complete announcement of a server.
    pub fn of(&self, server: ServerId) -> Leaders {
        Leaders { is_complete: true, groups: self.claims_of(server).collect() }
    }

    /// Takes an announcement of a server.
    pub fn record(&mut self, server: ServerId, announced: &Leaders) {
        if announced.is_complete {
            self.0.retain(|(_, leader), _| *leader != server);
        }
        for claim in &announced.groups {
            if claim.leads {
                self.0.insert((claim.stream, server), *claim);
            } else {
                self.0.remove(&(claim.stream, server));
            }
        }
    }

    /// Takes the start or the end of a leadership of this server, and returns its announcement.
    pub fn announce(&mut self, own: ServerId, leadership: Leadership) -> Leaders {
        let announced = Leaders { is_complete: false, groups: vec![leadership] };
        self.record(own, &announced);
        announced
    }

    /// Ends the claim of this server to a stream, if it has one, and returns the announcement of that.
    pub fn resign(&mut self, own: ServerId, stream: StreamId) -> Option<Leaders> {
        let claim = *self.0.get(&(stream, own))?;
        Some(self.announce(own, Leadership { leads: false, ..claim }))
    }

    /// The same for all its claims.
    pub fn resign_all(&mut self, own: ServerId) -> Leaders {
        let none = Leaders { is_complete: true, groups: Vec::new() };
        self.record(own, &none);
        none
    }

    /// Returns an announcement about all claims of this server. They stay recorded, so that they can be renewed.
    pub fn repeat(&self, own: ServerId, claims: Claims) -> Leaders {
        let leads = claims == Claims::Renewed;
        Leaders { is_complete: false, groups: self.claims_of(own).map(|claim| Leadership { leads, ..claim }).collect() }
    }

    fn claims_of(&self, server: ServerId) -> impl Iterator<Item = Leadership> {
        self.0.iter().filter(move |((_, leader), _)| *leader == server).map(|(_, claim)| *claim)
    }
}
