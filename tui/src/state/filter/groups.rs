//! What Raft groups are filtered by.

use std::borrow::Cow;

use client::survey::RaftGroup;

use super::Filtered;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Text {
    Name,
    Group,
    Account,
    Leader,
    Members,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Number {
    Term,
    Log,
    Lag,
}

impl Filtered for RaftGroup {
    type Text = Text;
    type Number = Number;
    const TEXTS: &'static [(&'static str, Text)] = &[
        ("name", Text::Name),
        ("group", Text::Group),
        ("account", Text::Account),
        ("leader", Text::Leader),
        ("server", Text::Members),
    ];
    const NUMBERS: &'static [(&'static str, Number)] =
        &[("term", Number::Term), ("log", Number::Log), ("lag", Number::Lag)];
    const EVERYWHERE: &'static [Text] = &[Text::Name, Text::Group, Text::Account, Text::Members];

    fn text(&self, field: Text) -> Cow<'_, str> {
        match field {
            Text::Name => Cow::Owned(self.asset()),
            Text::Group => Cow::Borrowed(&self.group),
            Text::Account => Cow::Borrowed(&self.account),
            Text::Leader => Cow::Borrowed(&self.leader),
            Text::Members => Cow::Owned(self.marked_members()),
        }
    }

    #[allow(clippy::cast_precision_loss, reason = "compared with what a person typed")]
    fn number(&self, field: Number) -> f64 {
        match field {
            Number::Term => self.term as f64,
            Number::Log => self.log_entries as f64,
            Number::Lag => self.lag() as f64,
        }
    }
}
