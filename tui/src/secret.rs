//! Reading a secret from the terminal without showing it.

use std::io::{self, Write};
use std::mem::DropGuard;

use crossterm::event::{Event, KeyCode, KeyEventKind, KeyModifiers, read};
use crossterm::terminal::{disable_raw_mode, enable_raw_mode};

/// Longer input is not taken.
const SECRET_CHARS_MAX: usize = 1024;

/// Asks on standard error and reads a line from the terminal without echo; `None` when it was cancelled with Ctrl-C,
/// Ctrl-D or Esc.
///
/// # Errors
/// When there is no terminal.
pub fn read_secret(question: &str) -> io::Result<Option<String>> {
    let mut stderr = io::stderr();
    let answer = {
        // Echo is off before the question appears, so that a pasted secret is never shown.
        enable_raw_mode()?;
        let _raw = DropGuard::new((), |()| {
            // There is nobody left to tell.
            disable_raw_mode().ok();
        });
        write!(stderr, "{question}")?;
        stderr.flush()?;
        read_line()?
    };
    writeln!(stderr)?;
    Ok(answer)
}

fn read_line() -> io::Result<Option<String>> {
    let mut text = String::new();
    loop {
        let Event::Key(key) = read()? else { continue };
        if key.kind == KeyEventKind::Release {
            continue;
        }
        let is_control = key.modifiers.contains(KeyModifiers::CONTROL);
        if key.code == KeyCode::Enter {
            return Ok(Some(text));
        }
        if key.code == KeyCode::Esc {
            return Ok(None);
        }
        if key.code == KeyCode::Backspace {
            text.pop();
        }
        if let KeyCode::Char(letter) = key.code {
            if is_control && matches!(letter, 'c' | 'd') {
                return Ok(None);
            }
            if !is_control && text.chars().count() < SECRET_CHARS_MAX {
                text.push(letter);
            }
        }
    }
}
