//! [`AnnouncedLeaders`]: which server leads which group, as the leaders have announced it.

use std::collections::BTreeMap;

use crate::{Leaders, Leadership, ServerId, StreamId};

/// The claims of all servers, also of this one. A leader that was cut off may still claim a group that has a newer one.
#[derive(Debug, Default)]
pub struct AnnouncedLeaders(BTreeMap<(StreamId, ServerId), Leadership>);

impl AnnouncedLeaders {
    /// Returns the server with the newest claim to a stream. It leads only while it is live.
    pub fn newest(&self, stream: StreamId) -> Option<ServerId> {
        let claims = self.0.range((stream, ServerId(0))..=(stream, ServerId(u64::MAX)));
        claims.max_by_key(|(_, claim)| (claim.group, claim.term)).map(|((_, server), _)| *server)
    }

    /// Returns the complete announcement of a server.
    pub fn of(&self, server: ServerId) -> Leaders {
        let claims = self.0.iter().filter(|((_, leader), _)| *leader == server);
        Leaders { is_complete: true, groups: claims.map(|(_, claim)| *claim).collect() }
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

    /// Ends the claim of a server to a stream, if it has one, and returns the announcement of that.
    pub fn resign(&mut self, server: ServerId, stream: StreamId) -> Option<Leaders> {
        let claim = self.0.remove(&(stream, server))?;
        Some(Leaders { is_complete: false, groups: vec![Leadership { leads: false, ..claim }] })
    }
}
