//! What the two accounts share: streams and services of the first that the second imports under random names.

use support::Random;

use crate::oracle::is_within;
use crate::rules::draw_filter;

/// What the subjects of imported streams start with, and those of imported services.
const STREAM_PREFIXES: [&str; 2] = ["a", "b"];
const SERVICE_PREFIXES: [&str; 2] = ["b", "c"];

/// An export and its import.
#[derive(Clone, Debug)]
struct Share {
    /// What is exported; maybe with wildcards.
    exported: String,
    /// What stands before the subject in the importing account.
    prefix: &'static str,
}

/// All that is shared. No subject is in two streams or in two services, so that there is one way for each message.
#[derive(Clone, Debug)]
pub struct Sharing {
    streams: Vec<Share>,
    services: Vec<Share>,
}

impl Share {
    fn draw_all(prefixes: [&'static str; 2], random: &mut Random) -> Vec<Self> {
        let firsts = ["a", "b"].into_iter().zip(prefixes);
        firsts.map(|(first, prefix)| Self { exported: format!("{first}.{}", draw_filter(random)), prefix }).collect()
    }

    /// The subject in the importing account.
    fn local(&self, subject: &str) -> Option<String> {
        is_within(subject, &self.exported).then(|| format!("{}.{subject}", self.prefix))
    }

    /// The import of a service, with its wildcards numbered.
    fn renamed(&self) -> String {
        let mut wildcards = 0;
        let tokens = self.exported.split('.').map(|token| {
            wildcards += usize::from(token == "*");
            if token == "*" { format!("${wildcards}") } else { token.to_owned() }
        });
        format!("{}.{}", self.prefix, tokens.collect::<Vec<_>>().join("."))
    }
}

impl Sharing {
    /// Draws exports.
    pub fn draw(random: &mut Random) -> Self {
        let streams = Share::draw_all(STREAM_PREFIXES, random);
        Self { streams, services: Share::draw_all(SERVICE_PREFIXES, random) }
    }

    /// Under which subject the second account knows a message that is published in the first.
    pub fn of_stream(&self, subject: &str) -> Option<String> {
        self.streams.iter().find_map(|share| share.local(subject))
    }

    /// Where to publish in the second account for a request on `subject` in the first.
    pub fn of_service(&self, subject: &str) -> Option<String> {
        self.services.iter().find_map(|share| share.local(subject))
    }

    /// The exports of the first account.
    pub fn exports(&self) -> String {
        self.list(|kind, share| format!("{{{kind}: \"{}\"}}", share.exported))
    }

    /// The imports of the second account.
    pub fn imports(&self) -> String {
        self.list(|kind, share| {
            let name = match kind {
                "stream" => format!("prefix: {}", share.prefix),
                _ => format!("to: \"{}\"", share.renamed()),
            };
            format!("{{{kind}: {{account: A, subject: \"{}\"}}, {name}}}", share.exported)
        })
    }

    fn list(&self, entry: impl Fn(&str, &Share) -> String) -> String {
        let streams = self.streams.iter().map(|share| entry("stream", share));
        let services = self.services.iter().map(|share| entry("service", share));
        streams.chain(services).collect::<Vec<_>>().join(", ")
    }
}
