//! [`Overlay`]: a disk that reads the machine's files and keeps all changes in memory.
//!
//! The server's own code repairs, cuts and rewrites files when it opens them. On this disk it can open a store that must stay as
//! it is. **Invariant:** the machine's files are only opened for reading. The only ones that are created or removed are the
//! placeholders of [`Overlay::with_placeholders`].

use std::collections::BTreeMap;
use std::io::{ErrorKind, IoSlice};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use disk::{DirEntry, Disk, Error, File, Metadata, OpenFiles, OpenMode, Operation, RealDisk, Result};
use parking_lot::Mutex;

/// New files count down from here, so that they differ from each other and from the machine's.
static NEXT_INODE: AtomicU64 = AtomicU64::new(u64::MAX);

/// The machine's files with changes in memory.
#[derive(Debug, Default)]
pub(crate) struct Overlay {
    names: Mutex<Names>,
    placeholders: Option<PathBuf>,
}

/// The names that differ from the machine's, or were opened. No name is below one that is removed.
#[derive(Debug, Default)]
struct Names(BTreeMap<PathBuf, Node>);

#[derive(Clone, Debug)]
enum Node {
    /// A file or directory of the machine, at this path.
    Real(PathBuf),
    File(Arc<Mutex<Content>>),
    /// A directory that has only the names listed below it.
    Dir,
    Removed,
}

/// The first `kept_len` bytes of a real file, followed by `tail`.
#[derive(Debug)]
struct Content {
    real: Option<PathBuf>,
    kept_len: u64,
    tail: Vec<u8>,
    metadata: Metadata,
}

#[derive(Debug)]
struct Handle {
    path: PathBuf,
    real: Option<Arc<dyn File>>,
    content: Arc<Mutex<Content>>,
}

impl Overlay {
    /// Shows the directory `real` at the empty one `scratch`, for code that lists `real/listed` without a [`Disk`]. That
    /// directory gets an empty placeholder for each file, which goes when the file is renamed. The caller removes `scratch`.
    pub(super) fn with_placeholders(real: &Path, listed: &str, scratch: &Path) -> Result<Self> {
        let overlay = Self { names: Mutex::default(), placeholders: Some(scratch.join(listed)) };
        overlay.show_at(real, scratch);
        RealDisk.create_dir_all(&scratch.join(listed))?;
        if RealDisk.exists(&real.join(listed))? {
            for entry in RealDisk.list(&real.join(listed))? {
                RealDisk.open(&scratch.join(listed).join(entry.name), OpenMode::CreateNew)?;
            }
        }
        Ok(overlay)
    }

    /// Shows a file or directory of the machine at another path.
    pub(crate) fn show_at(&self, real: &Path, path: &Path) {
        self.names.lock().set(path, Node::Real(real.to_owned()));
    }

    /// Makes a directory what it is in `other`.
    pub(super) fn take_dir(&self, other: &Self, dir: &Path) -> Result<()> {
        dir.parent().map_or(Ok(()), |parent| self.create_dir_all(parent))?;
        let tree = other.names.lock().take_tree(dir);
        self.names.lock().put_tree(dir, tree);
        Ok(())
    }
}

fn failure(operation: Operation, path: &Path, kind: ErrorKind) -> Error {
    Error::new(operation, path, kind.into())
}

fn new_metadata(is_dir: bool) -> Metadata {
    let now = crate::store::now();
    Metadata { len: 0, is_dir, modified: now, changed: now, inode: NEXT_INODE.fetch_sub(1, Ordering::Relaxed) }
}

impl Names {
    fn node(&self, path: &Path) -> Node {
        let nearest = path.ancestors().find_map(|above| Some((path.strip_prefix(above).ok()?, self.0.get(above)?)));
        match nearest {
            None => Node::Real(path.to_owned()),
            Some((rest, node)) if rest.as_os_str().is_empty() => node.clone(),
            Some((rest, Node::Real(real))) => Node::Real(real.join(rest)),
            Some((_, Node::File(_) | Node::Dir | Node::Removed)) => Node::Removed,
        }
    }

    /// Returns the listed names below a directory, relative to it.
    fn below<'a>(&'a self, dir: &'a Path) -> impl Iterator<Item = (&'a Path, &'a Node)> {
        let after = self.0.range(dir.to_owned()..).skip_while(move |(path, _)| *path == dir);
        after.map_while(move |(path, node)| Some((path.strip_prefix(dir).ok()?, node)))
    }

    /// Removes a name. Returns its node, and those below it with relative paths.
    fn take_tree(&mut self, path: &Path) -> (Node, Vec<(PathBuf, Node)>) {
        let below: Vec<_> = self.below(path).map(|(rest, node)| (rest.to_owned(), node.clone())).collect();
        for (rest, _) in below.iter() {
            self.0.remove(&path.join(rest));
        }
        let node = self.node(path);
        self.0.insert(path.to_owned(), Node::Removed);
        (node, below)
    }

    fn put_tree(&mut self, path: &Path, (node, below): (Node, Vec<(PathBuf, Node)>)) {
        self.set(path, node);
        self.0.extend(below.into_iter().map(|(rest, node)| (path.join(rest), node)));
    }

    fn set(&mut self, path: &Path, node: Node) {
        self.take_tree(path);
        self.0.insert(path.to_owned(), node);
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        match self.node(path) {
            Node::Real(real) => RealDisk.metadata(&real),
            Node::File(content) => Ok(content.lock().metadata),
            Node::Dir => Ok(new_metadata(true)),
            Node::Removed => Err(failure(Operation::Metadata, path, ErrorKind::NotFound)),
        }
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        let real = match self.node(path) {
            Node::Real(real) => RealDisk.list(&real)?,
            Node::Dir => Vec::new(),
            Node::File(_) => return Err(failure(Operation::List, path, ErrorKind::NotADirectory)),
            Node::Removed => return Err(failure(Operation::List, path, ErrorKind::NotFound)),
        };
        let mut entries: BTreeMap<String, bool> = real.into_iter().map(|entry| (entry.name, entry.is_dir)).collect();
        for (rest, _) in self.below(path).filter(|(rest, _)| rest.iter().count() == 1) {
            let name = rest.to_string_lossy().into_owned();
            match self.metadata(&path.join(rest)) {
                Ok(found) => _ = entries.insert(name, found.is_dir),
                Err(_) => _ = entries.remove(&name),
            }
        }
        Ok(entries.into_iter().map(|(name, is_dir)| DirEntry { name, is_dir }).collect())
    }
}

impl Disk for Overlay {
    fn open(&self, path: &Path, mode: OpenMode) -> Result<Arc<dyn File>> {
        let mut names = self.names.lock();
        let (real, metadata) = match names.metadata(path) {
            Ok(_) if mode == OpenMode::CreateNew => {
                return Err(failure(Operation::Open, path, ErrorKind::AlreadyExists));
            }
            Ok(found) if found.is_dir => return Err(failure(Operation::Open, path, ErrorKind::IsADirectory)),
            Ok(found) => (if let Node::Real(real) = names.node(path) { Some(real) } else { None }, found),
            Err(error) if error.is_not_found() && !matches!(mode, OpenMode::Read | OpenMode::Write) => {
                path.parent().map(|parent| names.metadata(parent)).transpose()?;
                (None, new_metadata(false))
            }
            Err(error) => return Err(error),
        };
        let content = if let Node::File(content) = names.node(path) {
            content
        } else {
            Arc::new(Mutex::new(Content { real, kept_len: metadata.len, tail: Vec::new(), metadata }))
        };
        let real = content.lock().real.as_deref().map(|real| RealDisk.open(real, OpenMode::Read)).transpose()?;
        names.set(path, Node::File(Arc::clone(&content)));
        let handle = Handle { path: path.to_owned(), real, content };
        if mode == OpenMode::CreateOrEmpty {
            handle.set_len(0)?;
        }
        Ok(Arc::new(handle))
    }

    fn rename(&self, from: &Path, to: &Path) -> Result<()> {
        let mut names = self.names.lock();
        names.metadata(from)?;
        to.parent().map(|parent| names.metadata(parent)).transpose()?;
        let tree = names.take_tree(from);
        names.put_tree(to, tree);
        if self.placeholders.is_some() && from.parent() == self.placeholders.as_deref() && RealDisk.exists(from)? {
            RealDisk.remove_file(from)?;
        }
        Ok(())
    }

    fn remove_file(&self, path: &Path) -> Result<()> {
        let mut names = self.names.lock();
        names.metadata(path)?;
        names.set(path, Node::Removed);
        Ok(())
    }

    fn remove_dir(&self, path: &Path) -> Result<()> {
        if !self.list(path)?.is_empty() {
            return Err(failure(Operation::RemoveDir, path, ErrorKind::DirectoryNotEmpty));
        }
        self.remove_file(path)
    }

    fn create_dir_all(&self, path: &Path) -> Result<()> {
        let mut names = self.names.lock();
        let is_missing = |dir: &&Path| names.metadata(dir).is_err_and(|error| error.is_not_found());
        let missing: Vec<&Path> = path.ancestors().take_while(is_missing).collect();
        for dir in missing.into_iter().rev() {
            names.set(dir, Node::Dir);
        }
        Ok(())
    }

    fn sync_dir(&self, path: &Path) -> Result<()> {
        self.metadata(path).map(drop)
    }

    fn list(&self, path: &Path) -> Result<Vec<DirEntry>> {
        self.names.lock().list(path)
    }

    fn metadata(&self, path: &Path) -> Result<Metadata> {
        self.names.lock().metadata(path)
    }

    fn open_files(&self) -> Arc<OpenFiles> {
        RealDisk.open_files()
    }

    fn workers(&self) -> usize {
        RealDisk.workers()
    }
}

impl Content {
    fn resize(&mut self, len: u64) {
        self.kept_len = self.kept_len.min(len);
        self.tail.resize((len - self.kept_len) as usize, 0);
        self.metadata.len = len;
    }
}

impl File for Handle {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> Result<usize> {
        let content = self.content.lock();
        if let Some(real) = self.real.as_ref().filter(|_| offset < content.kept_len) {
            let len = (content.kept_len - offset).min(buffer.len() as u64) as usize;
            drop(content);
            return real.read_at(&mut buffer[..len], offset);
        }
        let tail = content.tail.get(offset.saturating_sub(content.kept_len) as usize..).unwrap_or_default();
        let len = tail.len().min(buffer.len());
        buffer[..len].copy_from_slice(&tail[..len]);
        Ok(len)
    }

    fn write_vectored_at(&self, slices: &[IoSlice<'_>], offset: u64) -> Result<usize> {
        let Some(bytes) = slices.iter().find(|slice| !slice.is_empty()) else { return Ok(0) };
        let content = &mut *self.content.lock();
        if let Some(real) = self.real.as_ref().filter(|_| offset < content.kept_len) {
            let mut tail = vec![0; (content.kept_len - offset) as usize];
            real.read_exact_at(&mut tail, offset)?;
            tail.append(&mut content.tail);
            content.kept_len = offset;
            content.tail = tail;
        }
        content.resize(content.metadata.len.max(offset + bytes.len() as u64));
        content.tail[(offset - content.kept_len) as usize..][..bytes.len()].copy_from_slice(bytes);
        Ok(bytes.len())
    }

    fn sync_data(&self) -> Result<()> {
        Ok(())
    }

    fn sync_all(&self) -> Result<()> {
        Ok(())
    }

    fn set_len(&self, len: u64) -> Result<()> {
        self.content.lock().resize(len);
        Ok(())
    }

    fn len(&self) -> Result<u64> {
        Ok(self.content.lock().metadata.len)
    }

    fn try_lock(&self) -> Result<()> {
        Ok(())
    }

    fn path(&self) -> &Path {
        &self.path
    }
}

#[cfg(test)]
mod tests {
    use clock::Rng;

    use super::*;

    /// Returns the names and bytes below a directory.
    fn picture(disk: &dyn Disk, dir: &Path) -> Vec<(String, Vec<u8>)> {
        let of = |DirEntry { name, is_dir }| {
            if !is_dir {
                return vec![(name.clone(), disk.read(&dir.join(name), u64::MAX).unwrap())];
            }
            let below = picture(disk, &dir.join(&name)).into_iter();
            below.map(|(rest, bytes)| (format!("{name}/{rest}"), bytes)).chain([(name.clone(), vec![])]).collect()
        };
        disk.list(dir).unwrap().into_iter().flat_map(of).collect()
    }

    fn change(disk: &dyn Disk, root: &Path, [operation, dir, file, offset, len]: [u64; 5]) -> bool {
        let (dir, other) = (root.join((dir % 3).to_string()), root.join((offset % 3).to_string()));
        let path = dir.join((file % 3).to_string());
        let bytes = vec![offset as u8 + 1; len as usize];
        match operation {
            0..8 => disk.open(&path, OpenMode::WriteOrCreate).and_then(|file| file.write_all_at(&bytes, offset)),
            8..10 => disk.open(&path, OpenMode::Write).and_then(|file| file.set_len(len)),
            10 => disk.put(&path, &bytes, false),
            11 => disk.rename(&path, &other.join("0")),
            12 if !disk.exists(&other).unwrap() => disk.rename(&dir, &other),
            13 => disk.remove_file(&path),
            14 => disk.remove_tree(&dir),
            _ => disk.create_dir_all(&dir),
        }
        .is_ok()
    }

    #[test]
    fn it_behaves_like_a_disk_and_changes_no_file() {
        for seed in 0..20 {
            let (mut rng, folder) = (Rng::seeded(seed), tempfile::tempdir().unwrap());
            let [kept, changed] = ["kept", "changed"].map(|name| folder.path().join(name));
            let mut step = |first: &dyn Disk| {
                let numbers = [(); 5].map(|()| rng.below(20));
                assert_eq!(change(first, &kept, numbers), change(&RealDisk, &changed, numbers), "{seed}: {numbers:?}");
            };
            [&kept, &changed].iter().for_each(|root| RealDisk.create_dir_all(root).unwrap());
            (0..60).for_each(|_| step(&RealDisk));
            let (before, overlay) = (picture(&RealDisk, &kept), Overlay::default());
            for _ in 0..60 {
                step(&overlay);
                assert_eq!(picture(&overlay, &kept), picture(&RealDisk, &changed), "{seed}");
            }
            assert_eq!(picture(&RealDisk, &kept), before);
        }
    }
}
