//! What every command of the toolkit works with: its flags, its output, its errors, its connection, its right to ask.
//!
//! Owns how a command speaks: tables and JSON on standard output, progress and questions on standard error, exit statuses and
//! hints. The commands are in the other crates under `cmd/`, and in the program itself.
//!
//! **Invariants:** tables, fields, sentences and errors escape what `human_input::is_unprintable` names. Suggested
//! commands are built with `shell::Command` of `client`, whose verbs and flags must be constants.

pub mod account_flag;
pub mod argument;
pub mod audience;
pub mod change_report;
pub mod condition;
pub mod connection_flags;
pub mod connection_report;
pub mod consuming;
pub mod document;
pub mod edit;
mod editor;
pub mod error;
pub mod event_readers;
pub mod findings;
pub mod global;
pub mod graph;
pub mod incomplete;
pub mod input_lines;
pub mod interrupt;
pub mod invocation;
pub mod live;
mod login_choice;
pub mod lookup;
pub mod message;
pub mod official;
pub mod output;
pub mod payload;
pub mod personality;
pub mod plan;
pub mod progress;
pub mod prompt;
pub mod question;
pub mod record_line;
pub mod sending;
pub mod settings;
pub mod stored_message;
pub mod stream_move;
pub mod system_account;
pub mod template;
pub mod translate;
pub mod wait;
pub mod words;
mod yaml_slips;

pub use client::{AccountNames, local_file, quantity, shell};

/// A command that moves many items.
///
/// The compiler generates the code of an `async fn` in the crate that polls it, and the program's own crate is optimised for size.
/// A plain function that returns this has its code generated in the command's crate, which is optimised for speed.
pub type Running<'a> = std::pin::Pin<Box<dyn Future<Output = Result<(), error::CommandError>> + 'a>>;

/// Runs the one of several commands that was chosen: each variant is named with its function.
///
/// The futures are boxed, so that a command's is not part of every other one's.
#[macro_export]
macro_rules! run_chosen {
    ($command:expr, $invocation:expr, { $($variant:ident => $($function:ident)::+),+ $(,)? }) => {
        match $command {
            $(Command::$variant(args) => Box::pin($($function)::+(&args, $invocation)).await,)+
        }
    };
}
