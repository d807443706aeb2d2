//! [`Losses`]: tells a connection that flaps from one that ends once, as in a restart.

use std::collections::BTreeMap;
use std::time::Duration;

use clock::Moment;
use monitor_api::{Symptom, SymptomHistory};

use crate::settings::PortKind;

/// The servers that are remembered. The oldest loss makes room for another.
const SERVERS_MAX: usize = 4096;

/// Two servers that connect to each other at once close the duplicates within this time.
const SETTLING: Duration = Duration::from_millis(500);

/// The other end of an established connection.
#[derive(Debug, Clone)]
pub(crate) struct Established {
    pub(crate) kind: PortKind,
    pub(crate) name: String,
    /// It changes with each start of the server.
    pub(crate) id: String,
    pub(crate) since: Moment,
}

/// The latest loss of a connection to each server, by kind and name.
#[derive(Debug, Default)]
pub(crate) struct Losses(BTreeMap<(usize, String), Loss>);

#[derive(Debug)]
struct Loss {
    id: String,
    at: Moment,
}

impl Losses {
    /// Notes the end of a connection, and judges it.
    ///
    /// Two servers have several connections, which end together. Only the first one to end that was established after the
    /// previous loss shows that the server has come back and is gone again.
    pub(crate) fn judge(&mut self, link: &Established, now: Moment) -> Symptom {
        let key = (link.kind as usize, link.name.clone());
        let previous = self.0.get(&key).filter(|loss| now.since(loss.at) <= SymptomHistory::SPAN);
        let symptom = match (previous, link.kind) {
            (Some(loss), _) if link.since <= loss.at || now.since(loss.at) < SETTLING => return Symptom::LinkLost,
            (None, _) => Symptom::LinkLost,
            // Leafnodes on devices and in jobs come and go.
            (Some(loss), PortKind::Leafnode) if loss.id != link.id => Symptom::LinkLost,
            (Some(loss), _) if loss.id != link.id => Symptom::ServerRestarts,
            (Some(_), PortKind::Route) => Symptom::RouteFlaps,
            (Some(_), PortKind::Gateway) => Symptom::GatewayFlaps,
            (Some(_), PortKind::Leafnode) => Symptom::LeafnodeFlaps,
        };
        self.0.insert(key, Loss { id: link.id.clone(), at: now });
        if self.0.len() > SERVERS_MAX
            && let Some(oldest) = self.0.iter().min_by_key(|(_, loss)| loss.at).map(|(key, _)| key.clone())
        {
            self.0.remove(&oldest);
        }
        symptom
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_server_that_comes_back_and_is_lost_again_flaps() {
        let mut losses = Losses::default();
        let mut lose = |id: &str, since: u64, end: u64| {
            let at = |seconds| Moment::default() + Duration::from_secs(seconds);
            let link = Established { kind: PortKind::Route, name: "b".to_owned(), id: id.to_owned(), since: at(since) };
            losses.judge(&link, at(end))
        };
        assert_eq!([lose("1", 0, 10), lose("1", 0, 12)], [Symptom::LinkLost; 2], "the routes of one pool");
        assert_eq!([lose("1", 13, 20), lose("1", 13, 20)], [Symptom::RouteFlaps, Symptom::LinkLost]);
        assert_eq!(lose("2", 21, 30), Symptom::ServerRestarts);
        assert_eq!(lose("2", 31, 3600), Symptom::LinkLost, "the previous loss is long ago");
    }
}
