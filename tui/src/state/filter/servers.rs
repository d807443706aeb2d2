//! What servers are filtered by.

use std::borrow::Cow;

use super::Filtered;
use crate::state::servers::ServerRow;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Text {
    Name,
    Cluster,
    Version,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Number {
    Connections,
    Subscriptions,
    Leafnodes,
    In,
    Out,
    Cpu,
    Memory,
    Slow,
}

impl Filtered for ServerRow {
    type Text = Text;
    type Number = Number;
    const TEXTS: &'static [(&'static str, Text)] =
        &[("name", Text::Name), ("server", Text::Name), ("cluster", Text::Cluster), ("version", Text::Version)];
    const NUMBERS: &'static [(&'static str, Number)] = &[
        ("conns", Number::Connections),
        ("subs", Number::Subscriptions),
        ("leafs", Number::Leafnodes),
        ("in", Number::In),
        ("out", Number::Out),
        ("cpu", Number::Cpu),
        ("mem", Number::Memory),
        ("slow", Number::Slow),
    ];
    const EVERYWHERE: &'static [Text] = &[Text::Name, Text::Cluster, Text::Version];

    fn text(&self, field: Text) -> Cow<'_, str> {
        Cow::Borrowed(match field {
            Text::Name => self.name(),
            Text::Cluster => self.cluster(),
            Text::Version => &self.report.server.identity.version,
        })
    }

    #[allow(clippy::cast_precision_loss, reason = "compared with what a person typed")]
    fn number(&self, field: Number) -> f64 {
        let (load, rates) = (&self.report.server.load, self.rates.unwrap_or_default());
        match field {
            Number::Connections => load.connections as f64,
            Number::Subscriptions => load.subscriptions as f64,
            Number::Leafnodes => load.leafnodes as f64,
            Number::In => rates.in_msgs,
            Number::Out => rates.out_msgs,
            Number::Cpu => load.cpu_percent,
            Number::Memory => load.memory_bytes as f64,
            Number::Slow => load.slow_consumers as f64,
        }
    }
}
