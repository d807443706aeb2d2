//! Memory for each stream, subject and message. Every row is a process of its own, since memory that was used before would be used
//! again and not show.

use std::process::Command;

use store::{Durability, MemoryStore, StoreConfig, StreamStore};

use crate::Setting;
use crate::append::{fill, open};

/// Subject and payload are content, the rest is overhead.
const CONTENT: u64 = 21 + 128;

/// A row: what it is about, how many of what, and what makes them.
type Row = (&'static str, fn(&Setting) -> (u64, Vec<Box<dyn StreamStore>>));

const ROWS: [Row; 5] = [
    ("memory store, for each message", |setting| in_memory(setting, 100)),
    ("memory store, a subject for each message", |setting| in_memory(setting, u64::MAX)),
    ("idle file store, for each message", |setting| idle(setting, 100)),
    ("idle file store, a subject for each message", |setting| idle(setting, u64::MAX)),
    ("idle file store with one message", |setting| {
        let streams = setting.count(2000);
        let stores = (0..streams).map(|number| {
            let mut store = open(&setting.dir, StoreConfig::new(&format!("S{number}")));
            fill(&mut store, 1, 1, 128, 1);
            store.drop_caches();
            Box::new(store) as Box<dyn StreamStore>
        });
        (streams, stores.collect())
    }),
];

fn in_memory(setting: &Setting, subjects: u64) -> (u64, Vec<Box<dyn StreamStore>>) {
    let count = setting.count(2_000_000);
    let mut store = MemoryStore::new(StoreConfig::new("M"));
    fill(&mut store, count, subjects.min(count), 128, 1000);
    (count, vec![Box::new(store)])
}

fn idle(setting: &Setting, subjects: u64) -> (u64, Vec<Box<dyn StreamStore>>) {
    let count = setting.count(2_000_000);
    let mut store = open(&setting.dir, StoreConfig { durability: Durability::Written, ..StoreConfig::new("F") });
    fill(&mut store, count, subjects.min(count), 128, 1000);
    store.drop_caches();
    (count, vec![Box::new(store)])
}

/// Resident bytes of this process.
fn resident() -> u64 {
    let text = std::fs::read_to_string("/proc/self/statm").expect("Linux");
    let pages: u64 = text.split(' ').nth(1).and_then(|field| field.parse().ok()).expect("a number");
    pages * 4096
}

/// Measures one row in this process.
pub(crate) fn run_row(setting: &Setting, place: usize) {
    let Some((what, make)) = ROWS.get(place) else { return };
    let before = resident();
    let (count, stores) = make(setting);
    let content = if what.starts_with("memory") { CONTENT } else { 0 };
    let each = resident().saturating_sub(before) as f64 / count as f64 - content as f64;
    let files = std::fs::read_dir("/proc/self/fd").expect("Linux").count();
    println!("{what:<44} {each:>10.1} B each, {files} open files");
    drop(stores);
}

pub(crate) fn run(setting: &Setting) {
    for place in 0..ROWS.len() {
        let program = std::env::current_exe().expect("Linux");
        let mut command = Command::new(program);
        command.arg("--dir").arg(&setting.dir).arg("--scale").arg(setting.scale.to_string());
        let status = command.arg("--memory-row").arg(place.to_string()).status().expect("it runs already");
        assert!(status.success(), "row {place}");
    }
}
