//! Other processes: what `/proc` shows of them.

use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::{fs, io};

/// A running process. It may end at any time, and its methods then find nothing.
#[derive(Debug)]
pub struct Process {
    pub id: u32,
    /// Its folder in `/proc`.
    folder: PathBuf,
}

impl Process {
    /// All but this one.
    ///
    /// # Errors
    /// There is no `/proc`, as on other systems.
    pub fn others() -> io::Result<impl Iterator<Item = Self>> {
        let processes = fs::read_dir("/proc")?;
        // In a process namespace that kept the /proc of its parent, this process has another number there.
        let listed = fs::read_link("/proc/self").ok().and_then(|link| link.to_str()?.parse().ok());
        let own = listed.unwrap_or_else(std::process::id);
        Ok(processes.flatten().filter_map(move |entry| {
            let id = entry.file_name().to_str()?.parse::<u32>().ok().filter(|id| *id != own)?;
            Some(Self { id, folder: entry.path() })
        }))
    }

    /// What it is called.
    pub fn program(&self) -> String {
        fs::read_to_string(self.folder.join("comm")).unwrap_or_default().trim().to_owned()
    }

    /// Its program and its arguments, without empty ones.
    pub fn arguments(&self) -> Vec<String> {
        self.words("cmdline")
    }

    /// Its variables as `NAME=value`; none if the process is another user's.
    pub fn environment(&self) -> Vec<String> {
        self.words("environ")
    }

    pub fn working_directory(&self) -> Option<PathBuf> {
        fs::read_link(self.folder.join("cwd")).ok()
    }

    /// The root of its file system as this process reaches it, which differs from ours in a container.
    pub fn root(&self) -> Option<PathBuf> {
        Some(self.folder.join("root")).filter(|root| fs::metadata(root).is_ok())
    }

    /// Whether it has a file below a directory open; `None` if that can't be seen.
    ///
    /// In a container, the paths of its files are not ours: the same path may be another directory, and the same directory may
    /// have another path. So directories are compared by device and inode.
    pub fn has_open(&self, dir: &Path) -> Option<bool> {
        let files = fs::read_dir(self.folder.join("fd")).ok()?;
        let root = self.folder.join("root");
        let device = fs::metadata(dir).ok()?.dev();
        let is_below = |file: &Path| {
            // Sockets, pipes and most files of other programs end here.
            let is_near = fs::metadata(file).is_ok_and(|open| open.dev() == device);
            let target = fs::read_link(file).unwrap_or_default();
            let mut folders = target.ancestors().filter_map(|folder| folder.strip_prefix("/").ok());
            is_near && folders.any(|folder| is_same_file(&root.join(folder), dir))
        };
        Some(files.flatten().any(|file| is_below(&file.path())))
    }

    fn words(&self, file: &str) -> Vec<String> {
        let bytes = fs::read(self.folder.join(file)).unwrap_or_default();
        let words = bytes.split(|byte| *byte == 0).filter(|word| !word.is_empty());
        words.map(|word| String::from_utf8_lossy(word).into_owned()).collect()
    }
}

/// Whether two paths lead to the same file or directory; `false` if one of them can't be looked at.
pub fn is_same_file(one: &Path, other: &Path) -> bool {
    let identity = |path: &Path| fs::metadata(path).ok().map(|found| (found.dev(), found.ino()));
    identity(one).is_some_and(|one| Some(one) == identity(other))
}

/// The program and the arguments of every other process, by its ID. Other systems ask `ps`, which does not tell the spaces in
/// an argument from those between arguments.
pub fn other_command_lines() -> io::Result<BTreeMap<u32, Vec<String>>> {
    if cfg!(target_os = "linux") {
        return Ok(Process::others()?.map(|process| (process.id, process.arguments())).collect());
    }
    let listed = std::process::Command::new("ps").args(["-A", "-ww", "-o", "pid=", "-o", "args="]).output()?;
    if !listed.status.success() {
        return Err(io::Error::other(format!("ps ended with {}", listed.status)));
    }
    Ok(command_lines_of(&String::from_utf8_lossy(&listed.stdout), std::process::id()))
}

fn command_lines_of(listing: &str, own_id: u32) -> BTreeMap<u32, Vec<String>> {
    let process = |line: &str| {
        let mut words = line.split_whitespace();
        let id = words.next()?.parse().ok().filter(|id| *id != own_id)?;
        Some((id, words.map(str::to_owned).collect()))
    };
    listing.lines().filter_map(process).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_listing_of_ps_gives_the_other_processes() {
        let lines = command_lines_of("    1 /sbin/launchd\n  512 nats-rs serve  -js\n 7 nats-rs signal\n\n", 7);
        let lines: Vec<_> = lines.iter().map(|(id, words)| format!("{id}: {}", words.join(","))).collect();
        assert_eq!(lines, ["1: /sbin/launchd", "512: nats-rs,serve,-js"]);
    }

    #[test]
    fn open_files_of_a_container_are_told_from_ours() {
        let folder = tempfile::tempdir().expect("a folder");
        let here = folder.path().canonicalize().expect("it exists");
        let make = |name: &str| {
            let path = here.join(name);
            fs::create_dir_all(&path).expect("made");
            path
        };
        let (ours, other, process) = (make("ours"), make("other"), make("process/fd"));
        let inside = make("container").join(ours.strip_prefix("/").expect("absolute"));
        fs::create_dir_all(&inside).expect("made");
        fs::write(ours.join("1.blk"), "").expect("written");
        std::os::unix::fs::symlink(ours.join("1.blk"), process.join("3")).expect("a link");
        let process = Process { id: 0, folder: here.join("process") };
        let root = |path: &Path| {
            let _ = fs::remove_file(here.join("process/root"));
            std::os::unix::fs::symlink(path, here.join("process/root")).expect("a link");
        };
        root("/".as_ref());
        assert_eq!((process.has_open(&ours), process.has_open(&other)), (Some(true), Some(false)));
        // The same path, but another directory; and another directory of ours under that path.
        root(&here.join("container"));
        assert_eq!(process.has_open(&ours), Some(false));
        fs::remove_dir(&inside).expect("it is empty");
        std::os::unix::fs::symlink(&other, &inside).expect("a link");
        assert_eq!(process.has_open(&other), Some(true));
    }
}
