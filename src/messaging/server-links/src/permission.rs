//! Permissions as INFO carries them.

use account::{SubjectPermission, SubjectRule};
use protocol::PeerPermission;

/// The subjects that do not cross a connection with another JetStream behind it. Each side uses them for its own.
pub(crate) const JETSTREAM_SUBJECTS: [&str; 3] = ["$JS.API.>", "$KV.>", "$OBJ.>"];

pub(crate) fn to_wire(permission: &SubjectPermission) -> PeerPermission {
    let text = |rule: &SubjectRule| {
        rule.queue.as_ref().map_or_else(|| rule.subject.clone(), |queue| format!("{} {queue}", rule.subject))
    };
    PeerPermission {
        allow: permission.allow.iter().flatten().map(text).collect(),
        deny: permission.deny.iter().map(text).collect(),
    }
}

pub(crate) fn from_wire(permission: &PeerPermission) -> SubjectPermission {
    SubjectPermission { allow: Some(rules(&permission.allow)), deny: rules(&permission.deny) }
}

/// Everything but `subjects`.
pub(crate) fn denying(subjects: &[impl AsRef<str>]) -> SubjectPermission {
    SubjectPermission { allow: None, deny: rules(subjects) }
}

fn rules(texts: &[impl AsRef<str>]) -> Vec<SubjectRule> {
    let rule = |text: &str| {
        let mut words = text.split_whitespace().map(str::to_owned);
        SubjectRule { subject: words.next().unwrap_or_default(), queue: words.next() }
    };
    texts.iter().map(|text| rule(text.as_ref())).collect()
}
