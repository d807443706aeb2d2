//! Rewrites the copy of one server's store so that a clustered nats-server can start on it.
//!
//! There are two inputs. [`Staging`] is the copy, in which each replica has applied its whole Raft log. [`Layout`] says
//! which servers get each stream and consumer under nats-server. [`assemble`] changes only the copy:
//!
//! - It removes the streams and consumers whose files this server does not keep. If the layout still gives this server
//!   a replica of such a stream, that replica starts empty, and nats-server fills it from another server.
//! - It gives the remaining streams and consumers the configurations that the layout has for them.
//! - If the chosen nats-server is too old to read our `index.db`, it writes tombstones for the deletions that only this
//!   file records. Otherwise the deleted messages would return.
//! - It writes the Raft files that nats-server expects for each replicated stream and consumer, and for the meta group.
//!
//! Finally it syncs the copy. The caller then exchanges the copy with the real store.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use disk::OpenMode;
use jetstream_api::short_hash;
use serde_json::{Value, json};
use store_format::consumer::ConsumerState;
use store_inspect::Result;
use store_inspect::change::{Action, AssetRef, Changer, Plan, apply, plan_tombstones};
use store_inspect::consumer::{ConsumerReader, StateFile};
use store_inspect::key_ring::KeyRing;
use store_inspect::layout::{Scope, StoreRoot, StreamEntry};
use store_inspect::raft::{META_GROUP, meta_state, write_group};
use store_inspect::stream::StreamReader;

use super::super::place::now;
use super::layout::{GoVersion, Layout, PlacedConsumer, PlacedStream};
use super::staging::Staging;

/// Changes the copy in `staging` to match this server's part of `layout`, and syncs the copy.
pub(super) fn assemble(staging: &Staging, layout: &Layout, system_account: &str, keys: &KeyRing) -> Result<()> {
    let root = &staging.root;
    let own = staging.report.server;
    let write = |group: &Value, state: &[u8]| {
        let peers: Vec<String> = serde_json::from_value(group["peers"].clone()).unwrap_or_default();
        let dir = root.group_dir(system_account, group["name"].as_str().unwrap_or_default());
        if peers.len() > 1 { write_group(&*root.disk, &dir, &peers, state) } else { Ok(()) }
    };
    let kept = layout.streams.iter().filter(|stream| stream.winners.contains(&own));
    let kept: BTreeMap<_, _> = kept.map(|stream| ((&stream.record.account, &stream.record.name), stream)).collect();
    let mut plan = Plan::new("prepare-for-go", root, now());
    for entry in root.streams(&Scope::default())? {
        let StreamEntry { account, name, consumers } = &entry;
        let dir = root.stream_dir(&entry.account, &entry.name);
        let Some(stream) = kept.get(&(account, name)) else {
            root.disk.remove_tree(&dir)?;
            continue;
        };
        let mut config = stream.record.config.clone();
        config["Created"] = json!(stream.record.created);
        if StreamReader::open(root, &entry, keys)?.meta().json() != Some(&config) {
            plan.push(Action::WriteMeta { asset: AssetRef::stream(account, name), config }, "", "");
        }
        if layout.version < GoVersion::WITH_OUR_INDEX {
            plan_tombstones(&mut plan, root, &entry, keys)?;
        }
        let state = staging.states.get(&(account.clone(), name.clone()));
        write(&stream_group(layout, stream), state.map_or(&[], Vec::as_slice))?;
        for name in consumers {
            let Some(consumer) = stream.consumers.get(name).filter(|consumer| consumer.peers.contains(&own)) else {
                root.disk.remove_tree(&dir.join("obs").join(name))?;
                continue;
            };
            let reader = ConsumerReader::open(root, &entry, name, keys)?;
            if reader.meta().json() != Some(&consumer.meta) {
                let asset = AssetRef::consumer(account, &entry.name, name);
                plan.push(Action::WriteMeta { asset, config: consumer.meta.clone() }, "", "");
            }
            let state = if let StateFile::Decoded(state) = reader.state()? { state } else { ConsumerState::default() };
            write(&consumer_group(layout, stream, name, consumer), &state.encode(now()))?;
        }
    }
    apply(&Changer { root: root.clone(), keys: keys.clone(), new_key: None, now: now() }, &plan)?;
    let peers: Vec<String> = layout.servers.values().map(|name| short_hash(name)).collect();
    let assignments = layout.streams.iter().map(|stream| assignment(layout, stream)).collect();
    write(&json!({"name": META_GROUP, "peers": peers}), &meta_state(assignments)?)?;
    sync(root)
}

/// Returns a stream's part of the snapshot of the meta group.
fn assignment(layout: &Layout, stream: &PlacedStream) -> Value {
    let record = &stream.record;
    let client = json!({"acc": record.account, "cluster": record.cluster});
    let consumers = stream.consumers.iter().map(|(name, consumer)| {
        let mut config = consumer.meta.as_object().cloned().unwrap_or_default();
let created = config.remove("Created");
let _ = config.remove("Name");
        let group = consumer_group(layout, stream, name, consumer);
        json!({"client": client, "created": created, "name": name, "stream": record.name, "consumer": config, "group": group})
    });
    json!({
        "client": client,
        "created": record.created,
        "stream": record.config,
        "group": stream_group(layout, stream),
        "sync": format!("$JSC.SYNC.{}", token(stream, ".")),
        "Consumers": consumers.collect::<Vec<_>>(),
    })
}

fn stream_group(layout: &Layout, stream: &PlacedStream) -> Value {
    group(layout, stream, 'S', "", &stream.peers, stream.record.is_in_memory())
}

fn consumer_group(layout: &Layout, stream: &PlacedStream, name: &str, consumer: &PlacedConsumer) -> Value {
    group(layout, stream, 'C', name, &consumer.peers, consumer.meta["mem_storage"] == true)
}

fn group(layout: &Layout, stream: &PlacedStream, kind: char, name: &str, peers: &[u64], is_in_memory: bool) -> Value {
    let (letter, store) = if is_in_memory { ('M', "memory") } else { ('F', "file") };
    let ids: Vec<String> = peers.iter().filter_map(|id| layout.servers.get(id)).map(|name| short_hash(name)).collect();
    let name = format!("{kind}-R{}{letter}-{}", ids.len(), token(stream, name));
    json!({"name": name, "peers": ids, "store": store, "cluster": stream.record.cluster})
}

/// Returns eight characters that all servers derive alike for one part of a stream.
fn token(stream: &PlacedStream, part: &str) -> String {
    short_hash(&format!("{} {} {} {part}", stream.record.account, stream.record.name, stream.record.created))
}

fn sync(root: &StoreRoot) -> Result<()> {
    let files = root.files_below(&root.jetstream)?;
    let mut dirs: BTreeSet<&Path> = BTreeSet::new();
    for (path, _) in &files {
        root.disk.open(path, OpenMode::Read)?.sync_data()?;
        dirs.extend(path.ancestors().skip(1).take_while(|dir| dir.starts_with(&root.jetstream)));
    }
    Ok(dirs.into_iter().try_for_each(|dir| root.disk.sync_dir(dir))?)
}
