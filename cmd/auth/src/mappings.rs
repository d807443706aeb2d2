//! `nats-rs auth account mappings`.

use cmd_base::invocation::Invocation;
use serde_json::{Value, json};

use crate::Result;
use crate::accounts::AccountArgs;
use crate::claims::{append, entries, field, items, remove, set, text};
use crate::listing::show_items;
use crate::store::not_found;

/// The subcommands.
#[derive(Debug, clap::Subcommand)]
pub enum MappingsCommand {
    /// Add a destination to a mapping, or change its weight
    Add {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// Subject that clients publish to
        source: String,
        /// Subject that the messages get
        destination: String,
        /// Percentage of the messages
        #[arg(default_value_t = 100, value_parser = clap::value_parser!(u8).range(1..=100))]
        weight: u8,
        /// Only in this cluster
        cluster: Option<String>,
    },
    /// List mappings
    #[command(visible_aliases = ["list", "info"])]
    Ls {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// Only the mapping of this subject
        source: Option<String>,
    },
    /// Remove a mapping with all its destinations
    Rm {
        /// The account.
        #[command(flatten)]
        target: AccountArgs,
        /// Subject that clients publish to
        source: String,
    },
}

pub(crate) fn run(command: &MappingsCommand, invocation: &mut Invocation) -> Result {
    match command {
        MappingsCommand::Add { target, source, destination, weight, cluster } => {
            target.change(invocation, |_, account| {
                let mut item = json!({ "subject": destination, "weight": weight });
                set(&mut item, "cluster", cluster.as_deref());
                let destinations = field(&mut account.claims["nats"]["mappings"], source);
                remove(destinations, |old| text(&old["subject"]) == destination);
                append(destinations, item);
                Ok(())
            })
        }
        MappingsCommand::Ls { target, source } => {
            let account = target.open()?.1;
            let mut rows = Vec::new();
            for (from, destinations) in entries(&account.claims["nats"]["mappings"]) {
                let row = |to: &Value| {
                    let weight = to["weight"].as_u64().filter(|weight| *weight > 0).unwrap_or(100);
                    json!({ "source": from, "destination": to["subject"], "weight": weight, "cluster": to["cluster"] })
                };
                if source.as_ref().is_none_or(|source| source == from) {
                    rows.extend(items(destinations).iter().map(row));
                }
            }
            let columns =
                [("Source", "source"), ("Destination", "destination"), ("Weight", "weight"), ("Cluster", "cluster")];
            show_items(invocation, "Mappings", &rows, &columns)
        }
        MappingsCommand::Rm { target, source } => target.change(invocation, |_, account| {
            let removed = account.claims["nats"]["mappings"].as_object_mut().and_then(|all| all.remove(source));
            removed.map(drop).ok_or_else(|| not_found(&format!("mapping of {source:?}"), &account.path))
        }),
    }
}
