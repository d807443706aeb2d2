//! The list of all key-value buckets or object stores.

use client::Listed;
use cmd_base::error::CommandError;
use cmd_base::incomplete;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns};
use cmd_base::quantity;
use jetstream_api::StreamInfo;
use serde::Serialize;

/// How buckets of one kind are listed.
pub(crate) struct BucketList<T> {
    /// The heading of the table.
    pub title: &'static str,
    /// What is said when there are none.
    pub none: &'static str,
    /// Whether the number of messages means anything to people.
    pub has_values: bool,
    /// The name of the bucket that a stream holds, if it holds one.
    pub name_of: fn(&str) -> Option<String>,
    /// What programs get of a bucket.
    pub status: fn(&str, StreamInfo) -> T,
}

impl<T: Serialize> BucketList<T> {
    /// Lists the buckets among streams, those with the most bytes last.
    pub(crate) fn show(
        &self,
        mut streams: Listed<StreamInfo>,
        is_names_only: bool,
        invocation: &mut Invocation,
    ) -> Result<(), CommandError> {
        // The streams of another account are missing as `ACCOUNT > STREAM`.
        let is_bucket = |title: &str| title.rsplit(" > ").next().and_then(self.name_of).is_some();
        streams.missing.retain(|title| is_bucket(title));
        streams.offline.retain(|title, _| is_bucket(title));
        let streams = incomplete::entries(streams, "stream");
        let named = |info: StreamInfo| (self.name_of)(&info.config.name).map(|name| (name, info));
        let mut found: Vec<(String, StreamInfo)> = streams.into_iter().filter_map(named).collect();
        found.sort_by(|a, b| a.0.cmp(&b.0));
        if is_names_only {
            let names: Vec<String> = found.into_iter().map(|(name, _)| name).collect();
            return Ok(invocation.output.show_names(&names)?);
        }
        found.sort_by_key(|(_, info)| info.state.bytes);
        let table = self.blocks(&found);
        let rows: Vec<T> = found.into_iter().map(|(name, info)| (self.status)(&name, info)).collect();
        Ok(invocation.output.show_list(&rows, |_| table)?)
    }

    fn blocks(&self, found: &[(String, StreamInfo)]) -> Vec<Block> {
        if found.is_empty() {
            return vec![Block::sentence(self.none)];
        }
        let now = clock::Clock::real().wall();
        let table = Columns::of(found)
            .text("Bucket", |(name, _)| name)
            .text("Description", |(_, info)| &info.config.description)
            .text("Created", |(_, info)| quantity::date(info.created))
            .minor()
            .bytes("Size", |(_, info)| info.state.bytes)
            .count("Values", |(_, info)| info.state.messages)
            .only_if(self.has_values)
            .text("Last Update", |(_, info)| {
                info.state.last_ts.map_or_else(|| "never".to_owned(), |time| quantity::span(now.since(time)))
            })
            .titled(self.title);
        vec![table]
    }
}
