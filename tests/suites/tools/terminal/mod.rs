//! A terminal in which the program runs: a pseudo-terminal, and what a user would see on its screen.

use std::fs::File;
use std::io::{Read, Write};
use std::num::NonZeroU16;
use std::os::fd::OwnedFd;
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use rustix::fs::{Mode, OFlags};
use rustix::pty::{OpenptFlags, grantpt, openpt, ptsname, unlockpt};
use rustix::termios::{Winsize, tcsetwinsize};
use support::{Error, wait_until};
use vt100::Parser;

use crate::tools::run::program;

const PATIENCE: Duration = Duration::from_secs(15);

/// The program in a terminal of its own; stopped when dropped.
pub(crate) struct Terminal {
    child: Child,
    /// The side of whoever looks at the screen and presses keys.
    outside: File,
    screen: Arc<Mutex<Parser>>,
    reader: Option<JoinHandle<()>>,
    /// The program's home, if it goes with the terminal.
    home: Option<tempfile::TempDir>,
}

impl Terminal {
    /// Runs the program with these words in a terminal of 100 by 30.
    pub(crate) fn start(words: &[&str]) -> Self {
        Self::of_size(words, (100, 30))
    }

    /// Runs the program with these words in a terminal of some columns and rows.
    pub(crate) fn of_size(words: &[&str], size: (u16, u16)) -> Self {
        let home = tempfile::tempdir().expect("a folder");
        let mut terminal = Self::at_home(home.path(), words, size);
        terminal.home = Some(home);
        terminal
    }

    /// Runs the program with a home that stays.
    pub(crate) fn at_home(home: &Path, words: &[&str], (columns, rows): (u16, u16)) -> Self {
        let outside = openpt(OpenptFlags::RDWR | OpenptFlags::NOCTTY | OpenptFlags::CLOEXEC).expect("a terminal");
        grantpt(&outside).expect("our own terminal");
        unlockpt(&outside).expect("our own terminal");
        tcsetwinsize(&outside, size(columns, rows)).expect("a terminal has a size");
        let name = ptsname(&outside, Vec::new()).expect("it has a name");
        let inside =
            rustix::fs::open(name, OFlags::RDWR | OFlags::NOCTTY | OFlags::CLOEXEC, Mode::empty()).expect("it opens");
        let child = Self::command(home, words, inside).spawn();
        let child = child.unwrap_or_else(|error| panic!("this test needs setsid of util-linux: {error}"));
        let screen = Arc::new(Mutex::new(Parser::new(at_least_one(rows), at_least_one(columns), 0)));
        let outside = File::from(outside);
        let mut output = outside.try_clone().expect("a second handle");
        let seen = Arc::clone(&screen);
        let reader = std::thread::spawn(move || {
            let mut piece = [0; 4096];
            // A terminal that nobody has open any more ends with an error.
            while let Ok(length @ 1..) = output.read(&mut piece) {
                locked(&seen).process(piece.get(..length).expect("as much as was read"));
            }
        });
        Self { child, outside, screen, reader: Some(reader), home: None }
    }

    /// The program as the leader of a session that the terminal `inside` controls.
    fn command(home: &Path, words: &[&str], inside: OwnedFd) -> Command {
        let ours = program(home);
        let mut command = Command::new("setsid");
        command.arg("--ctty").arg(ours.get_program()).args(words);
        command.env_clear().envs(ours.get_envs().filter_map(|(name, value)| Some((name, value?))));
        command.env("TERM", "xterm-256color");
        let copy = || inside.try_clone().expect("another handle");
        command.stdin(copy()).stdout(copy()).stderr(inside);
        command
    }

    /// The lines of the screen.
    pub(crate) fn screen(&self) -> String {
        locked(&self.screen).screen().contents()
    }

    /// Sends what keys send.
    pub(crate) fn press(&mut self, keys: &str) {
        self.outside.write_all(keys.as_bytes()).expect("the program has the terminal open");
    }

    /// Gives the terminal another size, of which the system tells the program.
    pub(crate) fn resize(&self, columns: u16, rows: u16) {
        locked(&self.screen).screen_mut().set_size(at_least_one(rows), at_least_one(columns));
        tcsetwinsize(&self.outside, size(columns, rows)).expect("a terminal has a size");
    }

    /// Sends SIGTERM to the program.
    pub(crate) fn terminate(&self) {
        let pid = i32::try_from(self.child.id()).ok().and_then(rustix::process::Pid::from_raw).expect("an id");
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).expect("it runs");
    }

    /// Waits until all texts are on the screen.
    pub(crate) fn wait_for(&self, texts: &[&str]) {
        self.wait(&format!("{texts:?} together"), |screen| texts.iter().all(|text| screen.contains(text)));
    }

    /// Waits until a text is on the screen no more.
    pub(crate) fn wait_without(&self, text: &str) {
        self.wait(&format!("no {text:?}"), |screen| !screen.contains(text));
    }

    fn wait(&self, what: &str, is_there: impl Fn(&str) -> bool) {
        match wait_until("the screen", PATIENCE, || Ok(is_there(&self.screen()).then_some(()))) {
            Ok(()) => {}
            Err(Error::Deadline { .. }) => panic!("the screen never had {what}:\n{}", self.screen()),
            Err(error) => panic!("{error}"),
        }
    }

    /// Waits until the program has ended and all that it wrote is on the screen.
    pub(crate) fn wait_for_end(&mut self) -> ExitStatus {
        let ended = wait_until("the program's end", PATIENCE, || Ok(self.child.try_wait().expect("our own child")));
        let status = ended.unwrap_or_else(|error| panic!("{error}; the screen:\n{}", self.screen()));
        self.reader.take().expect("waited for once").join().expect("it only reads");
        status
    }
}

impl Drop for Terminal {
    fn drop(&mut self) {
        // It may have ended already.
        self.child.kill().ok();
        self.child.wait().ok();
        // The reader is not joined: a pager that the program has started may keep the terminal open.
    }
}

fn size(columns: u16, rows: u16) -> Winsize {
    Winsize { ws_row: rows, ws_col: columns, ws_xpixel: 0, ws_ypixel: 0 }
}

fn at_least_one(count: u16) -> NonZeroU16 {
    NonZeroU16::new(count).expect("a terminal has lines and columns")
}

fn locked(screen: &Mutex<Parser>) -> MutexGuard<'_, Parser> {
    screen.lock().unwrap_or_else(PoisonError::into_inner)
}
