//! [`Mappings`]: which subject to publish to, so that a message arrives on a given one.
//!
//! The forwarder receives a message after the mappings of the source, and the target maps it again. No connection is exempt
//! from that. So the forwarder publishes to a subject that the target maps to the received one.
//!
//! An account cannot read its mappings. Each is derived from the results for a number of [`sample`]s.
//!
//! That happens once, at the cutover, and needs nats-rs or nats-server 2.11 on one side. If no subject is certain to give the
//! right result, as with weighted mappings, the message is not forwarded, and its publisher gets "no responders".

use std::borrow::Cow;
use std::collections::BTreeMap;

use jetstream_api::short_hash;
use serde::{Deserialize, Serialize};
use subject::overlap::{filters_overlap, is_subset, matches_filter};

/// How many different samples a filter has. They tell a computed token, such as a partition, from a fixed one.
const VARIANTS: usize = 16;

/// The mappings of an account on both sides of a migration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct BothMappings {
    pub(crate) source: Mappings,
    pub(crate) target: Mappings,
}

impl BothMappings {
    pub(crate) fn reversed(self) -> Self {
        Self { source: self.target, target: self.source }
    }
}

/// The mappings of an account on one side.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mappings(Vec<Mapping>);

/// What happens to the subjects of one filter.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Mapping {
    from: String,
    to: Destination,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Destination {
    Unchanged,
    /// For each wildcard of `filter`, `origins` has the wildcard of the source that it repeats, or `None` if it is computed.
    Fixed {
        filter: String,
        origins: Vec<Option<usize>>,
    },
    /// Weights, or a function that cannot be derived.
    Uncertain,
}

/// A subject that matches a filter. Samples repeat after [`VARIANTS`] numbers, which shows weights.
pub(crate) fn sample(filter: &str, number: usize) -> String {
    fill(filter, |wildcard| short_hash(&format!("{wildcard} {}", number % VARIANTS)))
}

impl Mapping {
    /// Derives a mapping from samples of `from`, each with the subject on which it has arrived.
    pub(crate) fn derive(from: &str, results: &[(String, String)]) -> Self {
        let is_unchanged = results.iter().all(|(sent, arrived)| sent == arrived);
        let to = if is_unchanged { Some(Destination::Unchanged) } else { fixed_destination(from, results) };
        Self { from: from.to_owned(), to: to.unwrap_or(Destination::Uncertain) }
    }

    pub(crate) fn is_change(&self) -> bool {
        self.to != Destination::Unchanged
    }

    /// A subject that this maps to `subject`.
    fn invert(&self, subject: &str) -> Option<String> {
        let Destination::Fixed { filter, origins } = &self.to else { return None };
        let values = wildcard_values(filter, subject)?;
        let value = |wildcard| values.get(origins.iter().position(|origin| *origin == Some(wildcard))?).copied();
        // Any token will do for a wildcard that the mapping drops, unless it may be the input of a function.
        let wildcards = self.from.split('.').filter(|token| is_wildcard(token)).count();
        let is_known = !origins.contains(&None) || (0..wildcards).all(|wildcard| value(wildcard).is_some());
        is_known.then(|| fill(&self.from, |wildcard| value(wildcard).unwrap_or("_").to_owned()))
    }
}

fn fixed_destination(from: &str, results: &[(String, String)]) -> Option<Destination> {
    let mut known = BTreeMap::new();
    let mut rows = Vec::new();
    for (sent, arrived) in results {
        if arrived.is_empty() || *known.entry(sent).or_insert(arrived) != arrived {
            return None;
        }
        rows.push((wildcard_values(from, sent)?, arrived.split('.').collect::<Vec<_>>()));
    }
    let (values, tokens) = rows.first()?;
    if rows.iter().any(|(_, other)| other.len() != tokens.len()) {
        return None;
    }
    let mut filter = Vec::new();
    let mut origins = Vec::new();
    for (place, token) in tokens.iter().enumerate() {
        let origin = (0..values.len()).find(|wildcard| rows.iter().all(|row| row.0[*wildcard] == row.1[place]));
        if origin.is_none() && rows.iter().all(|row| row.1[place] == *token) {
            filter.push(*token);
        } else {
            let is_rest = from.rsplit('.').next() == Some(">") && origin == values.len().checked_sub(1);
            filter.push(if is_rest { ">" } else { "*" });
            origins.push(origin);
        }
    }
    Some(Destination::Fixed { filter: filter.join("."), origins })
}

impl Mappings {
    /// Keeps the mappings that change subjects, and the exceptions from them.
    pub(crate) fn new(all: Vec<Mapping>) -> Self {
        let (mut changes, mut others): (Vec<_>, Vec<_>) = all.into_iter().partition(Mapping::is_change);
        others.retain(|other| changes.iter().any(|change| is_subset(&other.from, &change.from)));
        changes.append(&mut others);
        Self(changes)
    }

    /// Whether a mapping changes any subject of a filter.
    pub(crate) fn concern(&self, filter: &str) -> bool {
        self.0.iter().any(|mapping| mapping.is_change() && filters_overlap(&mapping.from, filter))
    }

    /// The subject to publish to, so that a message arrives on `subject`; `None` if no subject leads there for certain.
    pub(crate) fn way_to<'a>(&self, subject: &'a [u8]) -> Option<Cow<'a, [u8]>> {
        if self.deciding(subject).is_none_or(|mapping| !mapping.is_change()) {
            return Some(subject.into());
        }
        let subject = std::str::from_utf8(subject).ok()?;
        let leads_there = |way: &String| {
            self.deciding(way.as_bytes()).is_some_and(|mapping| mapping.invert(subject).as_ref() == Some(way))
        };
        let way = self.0.iter().filter_map(|mapping| mapping.invert(subject)).find(leads_there)?;
        Some(way.into_bytes().into())
    }

    /// The narrowest filter that matches. Its samples have shown what the server does, whichever mapping it has applied.
    fn deciding(&self, subject: &[u8]) -> Option<&Mapping> {
        let matching = self.0.iter().filter(|mapping| matches_filter(subject, &mapping.from));
        matching.reduce(|best, other| if is_subset(&other.from, &best.from) { other } else { best })
    }
}

fn is_wildcard(token: &str) -> bool {
    token == "*" || token == ">"
}

/// Replaces each wildcard of a filter with the value for its number.
fn fill(filter: &str, value: impl Fn(usize) -> String) -> String {
    let mut tokens = Vec::new();
    let mut wildcard = 0;
    for token in filter.split('.') {
        if is_wildcard(token) {
            tokens.push(value(wildcard));
            wildcard += 1;
        } else {
            tokens.push(token.to_owned());
        }
    }
    tokens.join(".")
}

/// What each wildcard of a filter stands for in a subject; `None` if that does not match.
fn wildcard_values<'a>(filter: &str, subject: &'a str) -> Option<Vec<&'a str>> {
    let pairs = filter.split('.').zip(subject.splitn(filter.split('.').count(), '.'));
    let values = pairs.filter(|(token, _)| is_wildcard(token)).map(|(_, value)| value);
    matches_filter(subject, filter).then(|| values.collect())
}

#[cfg(test)]
mod tests {
    use subject::SubjectTransform;

    use super::*;

    /// What a server does with these mappings, of which the first that matches applies.
    fn mapped(configured: &[(&str, &str)], subject: &str) -> String {
        let Some((from, to)) = configured.iter().find(|(from, _)| matches_filter(subject, from)) else {
            return subject.to_owned();
        };
        SubjectTransform::new(from, to).unwrap().apply(subject, &mut || 0)
    }

    fn derived(configured: &[(&str, &str)], subscriptions: &[&str]) -> Mappings {
        let derive = |from: &str| {
            let samples = (0..2 * VARIANTS).map(|number| sample(from, number));
            Mapping::derive(from, &samples.map(|sent| (sent.clone(), mapped(configured, &sent))).collect::<Vec<_>>())
        };
        Mappings::new(
            configured.iter().map(|(from, _)| *from).chain(subscriptions.iter().copied()).map(derive).collect(),
        )
    }

    #[test]
    fn a_forwarded_message_arrives_on_the_subject_that_it_was_mapped_to() {
        let accounts: [&[(&str, &str)]; 7] = [
            &[("e.>", "e.v1.>")],
            &[("e.v1.>", "e.v1.>"), ("e.>", "e.v1.>")],
            &[("e.a", "e.b"), ("e.b", "e.c"), ("e.c", "e.a")],
            &[("e.*.*", "e.{{wildcard(2)}}.{{wildcard(1)}}")],
            &[("e.*.*", "e.all.{{wildcard(2)}}")],
            &[("e.*", "e.{{partition(3,1)}}.{{wildcard(1)}}"), ("e.*.*", "other")],
            &[("e.*.>", "e.{{partition(2,1)}}.{{wildcard(1)}}.>")],
        ];
        for configured in accounts {
            let mappings = derived(configured, &[">", "*.a", "e.v1.*"]);
            for published in ["e.a", "e.b", "e.c", "e.a.b", "e.v1.a", "e.a.b.c", "f.a"] {
                let received = mapped(configured, published);
                let way = mappings.way_to(received.as_bytes()).expect("the publisher has found one");
                let way = std::str::from_utf8(&way).unwrap();
                assert_eq!(mapped(configured, way), received, "{published} with {configured:?}");
            }
        }
    }

    #[test]
    fn a_subject_has_no_way_if_weights_decide_or_nothing_leads_there() {
        let results = ["w", "canary", "w"].map(|arrived| ("w".to_owned(), arrived.to_owned()));
        let weighted = Mappings::new(vec![Mapping::derive("w", &results)]);
        assert!(weighted.way_to(b"w").is_none() && weighted.way_to(b"canary").is_some());
        assert!(weighted.concern("*") && !weighted.concern("canary"));
        assert_eq!(derived(&[("a", "b")], &[]).way_to(b"a"), None);
        assert_eq!(derived(&[("e.*", "e.{{partition(3,1)}}")], &[]).way_to(b"e.1"), None);
    }
}
