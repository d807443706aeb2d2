//! What is wrong with a backup, and what is lost by it.

use std::io::ErrorKind;
use std::ops::ControlFlow;

pub use store_backup::reader::{Backup, BackupFormat, BackupSummary, archive_state, consumer_value, raise_floor};
use store_backup::{BackupDamage, BackupItem, Contents};

use crate::Result;
use crate::finding::{Finding, FindingKind, FindingPlace, Severity};
use crate::key_ring::KeyRing;
use crate::verify::{Depth, verify_stream};

/// What damage has taken. Of the older form, messages are only named if the index or the blocks around them are there.
///
/// # Errors
/// The disk fails, or the backup can't be read at all.
pub fn damage(backup: &Backup) -> Result<BackupDamage> {
    let mut damage = backup.archive_damage()?;
    if backup.files().is_some() {
        for found in validate(backup)?.iter().filter(|found| found.lost > 0) {
            for (first, last) in found.sequences.iter() {
                damage.seqs.insert_range(*first, *last);
            }
        }
    }
    Ok(damage)
}

/// Looks for everything that is wrong with a backup.
///
/// # Errors
/// Its files can't be read at all.
pub fn validate(backup: &Backup) -> Result<Vec<Finding>> {
    Ok(examine(backup, &mut |_| {})?.1)
}

/// As [`validate`], and shows each valid item to `observe`. Findings of the kind [`FindingKind::Backup`] prevent a restore;
/// the others are about the files of the older form.
pub fn examine(backup: &Backup, observe: &mut dyn FnMut(BackupItem)) -> Result<(Contents, Vec<Finding>)> {
    let mut findings = Vec::new();
    if let Some((root, entry)) = backup.files() {
        findings = verify_stream(root, entry, &KeyRing::default(), Depth::Full, &mut |_| {})?.findings;
        findings.retain(|found| found.severity != Severity::Note);
    }
    let mut contents = Contents::default();
    let mut entries = 0_u64;
    let read = backup.items(&mut |item| {
        contents.add(&item)?;
        observe(item);
        entries += 1;
        Ok(ControlFlow::Continue(()))
    });
    let listed = contents.state["consumer_count"].as_u64().unwrap_or(0);
    let found = contents.consumers.len() as u64;
    let fault = match read {
        Err(store::Error::Backup(error)) if error.kind() == ErrorKind::UnexpectedEof => {
            "the backup is truncated".to_owned()
        }
        Err(store::Error::Backup(error)) => format!("entry {entries} cannot be read: {error}"),
        Err(error) => format!("entry {entries} cannot be read: {error}"),
        // nats-server relies on both.
        Ok(()) if contents.state.is_null() => "the first entry is not the stream's state".to_owned(),
        Ok(()) if listed != found => format!("the state lists consumer_count {listed}, but there are {found}"),
        Ok(()) => return Ok((contents, findings)),
    };
    let place = FindingPlace { account: "", stream: "", consumer: None, file: backup.path().display().to_string() };
    let finding = Finding::new(Severity::Error, FindingKind::Backup, &place, fault)
        .effect("servers reject it, or restore only a part")
        .next("create a new backup; 'backup cat' shows the content of this one");
    findings.push(finding);
    Ok((contents, findings))
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;
    use std::sync::Arc;

    use clock::Timestamp;
    use disk::{Disk, RealDisk};
    use store_backup::BackupWriter;

    use super::*;
    use crate::InspectError;
    use crate::backup_fixtures::backup_fixture;
    use crate::messages::Selection;

    fn messages(backup: &Backup) -> Vec<(u64, i64, [Vec<u8>; 3])> {
        let mut found = Vec::new();
        backup
            .for_each(&Selection::default(), |message| {
                let record = message.record;
                let parts = [record.subject, record.headers, record.payload].map(<[u8]>::to_vec);
                found.push((record.seq, record.timestamp.nanos(), parts));
                Ok::<_, InspectError>(ControlFlow::Continue(()))
            })
            .expect("reads");
        found
    }

    #[test]
    fn backups_of_servers_hold_what_they_reported() {
        for (name, format) in [("go-backup-v1", BackupFormat::V1), ("go-backup-v2", BackupFormat::V2)] {
            let (dir, truth) = backup_fixture(name);
            let truth = &truth["streams"]["BK"];
            let expected: Vec<u64> = truth["messages"]
                .as_array()
                .expect("a list")
                .iter()
                .filter_map(|message| message["seq"].as_u64())
                .collect();
            for file in ["stream.s2", "stream-noconsumers.s2"] {
                let backup = Backup::read(Arc::new(RealDisk), &dir.join(file)).expect("reads");
                assert_eq!(backup.format(), format);
                let found: Vec<u64> = messages(&backup).iter().map(|message| message.0).collect();
                assert_eq!(found, expected, "{name} {file}");
                assert_eq!(validate(&backup).expect("reads"), Vec::new(), "{name} {file}");
                let consumers = backup.summary().expect("reads").consumers.len();
                assert_eq!(consumers > 0, file == "stream.s2", "{name} {file}");
            }
        }
    }

    fn written(bytes: &[u8]) -> (tempfile::TempDir, PathBuf) {
        let folder = tempfile::tempdir().expect("a folder");
        let path = folder.path().join("new.s2");
        RealDisk.replace(&path, bytes).expect("writes");
        (folder, path)
    }

    #[test]
    fn an_old_backup_becomes_a_new_one_with_the_same_messages() {
        let (dir, _) = backup_fixture("go-backup-v1");
        let backup = Backup::read(Arc::new(RealDisk), &dir.join("stream.s2")).expect("reads");
        let consumers = backup.consumers().expect("reads");
        let totals = backup.totals().expect("reads").expect("it is of the older form");
        let state = archive_state(&totals, 1, consumers.len() as u64).to_string();
        let now = Timestamp::from_nanos(1);
        let mut writer = BackupWriter::begin(Vec::new(), state.as_bytes(), now).expect("a vector");
        for (name, value) in &consumers {
            writer.put_consumer(name, value.to_string().as_bytes(), now).expect("a vector");
        }
        backup
            .for_each(&Selection::default(), |message| {
                writer.put_record(&message.record).expect("a vector");
                Ok::<_, InspectError>(ControlFlow::Continue(()))
            })
            .expect("reads");
        let (_folder, path) = written(&writer.finish().expect("a vector"));
        let again = Backup::read(Arc::new(RealDisk), &path).expect("reads");
        assert_eq!(again.format(), BackupFormat::V2);
        assert_eq!(messages(&again), messages(&backup));
        assert_eq!(validate(&again).expect("reads"), Vec::new());
        assert_eq!(again.consumers().expect("reads"), consumers);
        assert_eq!(again.totals().expect("reads"), Some(totals));
    }

    #[test]
    fn a_cut_backup_is_noticed_wherever_it_is_cut() {
        let (dir, _) = backup_fixture("go-backup-v2");
        let packed = RealDisk.read(&dir.join("stream.s2"), 1 << 20).expect("reads");
        for cut in (100..packed.len()).step_by(97) {
            let (_folder, path) = written(&packed[..cut]);
            let found = Backup::read(Arc::new(RealDisk), &path).map(|backup| validate(&backup).expect("reads"));
            assert!(found.is_err() || found.is_ok_and(|found| !found.is_empty()), "cut at {cut}");
        }
    }
}
