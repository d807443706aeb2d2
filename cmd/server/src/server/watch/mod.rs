//! `nats-rs server watch`: tables that follow what servers say on their own.
//!
//! The first figures are asked for, and again now and then; others come with the heartbeats and events of the servers, some
//! seconds apart. A server that is silent for longer than that is not shown any more.
//! For people the table is drawn again and again, for programs each piece of news is a record.

mod accounts;
mod jetstream;
mod servers;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use clap::{Subcommand, ValueEnum};
use client::Message;
use cmd_base::argument;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::Block;
use cmd_base::quantity;
use futures_util::StreamExt;
use tokio::time::{MissedTickBehavior, interval};

/// Available views.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Servers
    #[command(visible_aliases = ["server", "srv"])]
    Servers(servers::Args),
    /// Accounts
    #[command(visible_aliases = ["account", "acct"])]
    Accounts(accounts::Args),
    /// JetStream usage and API requests
    #[command(visible_aliases = ["js", "jsz"])]
    Jetstream(jetstream::Args),
}

/// Flags of every watch.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct WatchArgs {
    /// Maximum number of rows, largest first
    #[arg(short = 'n', long, value_name = "ROWS")]
    number: Option<usize>,
    /// Refresh interval
    #[arg(long, value_name = "DURATION", value_parser = argument::interval, default_value = "1s")]
    interval: Duration,
    /// Exit after this many refreshes, or records
    #[arg(long, value_name = "TIMES")]
    count: Option<u64>,
}

impl WatchArgs {
    /// Returns the rows that are shown, and the title of their table.
    fn top<'a, T>(&self, rows: &'a [T], noun: &str) -> (&'a [T], String) {
        let shown = self.number.unwrap_or(usize::MAX).min(rows.len());
        (&rows[..shown], format!("Top {shown} of {} {noun}", rows.len()))
    }
}

/// How often servers are asked again.
const ASK_INTERVAL: Duration = Duration::from_secs(30);

/// Who has answered none of three questions is gone.
const SILENCE_MAX: Duration = Duration::from_secs(95);

/// The newest news of each sender.
struct Known<K, T> {
    rows: BTreeMap<K, (Instant, T)>,
    max: usize,
}

impl<K: Ord, T> Known<K, T> {
    /// Nothing yet; of more than `max` senders nothing is remembered.
    const fn new(max: usize) -> Self {
        Self { rows: BTreeMap::new(), max }
    }

    /// Takes in what a sender tells now.
    fn remember(&mut self, key: K, news: T, now: Instant) {
        if self.rows.len() >= self.max {
            self.rows.retain(|_, (heard, _)| now.duration_since(*heard) <= SILENCE_MAX);
        }
        if self.rows.len() < self.max || self.rows.contains_key(&key) {
            self.rows.insert(key, (now, news));
        }
    }

    /// What a sender has told last.
    fn get(&self, key: &K) -> Option<&T> {
        self.rows.get(key).map(|(_, news)| news)
    }

    /// The news of those who are still there, in the order of their keys.
    fn present(&self, now: Instant) -> impl Iterator<Item = &T> {
        self.rows.values().filter(move |(heard, _)| now.duration_since(*heard) <= SILENCE_MAX).map(|(_, news)| news)
    }
}

/// Orders that servers and accounts have in common.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
enum LoadOrder {
    /// Connections
    #[default]
    Conns,
    /// Name, from A to Z
    Name,
    /// Subscriptions
    Subs,
    /// Bytes sent
    Sentb,
    /// Messages sent
    Sentm,
    /// Bytes received
    Recvb,
    /// Messages received
    Recvm,
    /// Slow consumers
    Slow,
}

fn traffic(messages: u64, bytes: u64) -> String {
    format!("{} / {}", quantity::count(messages), quantity::bytes(bytes))
}

/// What is watched: takes in news, and tells what it knows.
trait Watched {
    /// Takes in a message; prints it as records when the output is for programs, and says how many it printed.
    fn take(&mut self, message: &Message, invocation: &mut Invocation) -> Result<u64, CommandError>;
    /// The table.
    fn view(&self) -> Vec<Block>;
}

/// Runs one of them.
pub(crate) async fn run(command: Command, invocation: &mut Invocation) -> Result<(), CommandError> {
    match command {
        Command::Servers(args) => servers::run(args, invocation).await,
        Command::Accounts(args) => accounts::run(args, invocation).await,
        Command::Jetstream(args) => jetstream::run(args, invocation).await,
    }
}

/// Asks on one subject, listens on another, and shows both until told to end.
async fn follow(
    watched: &mut impl Watched,
    question: &str,
    events: &str,
    args: &WatchArgs,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let inbox = connection.new_inbox();
    let answers = connection.subscribe(&inbox, None).await?;
    let news = connection.subscribe(events, None).await?;
    let mut messages = futures_util::stream::select(answers, news);
    let mut asking = interval(ASK_INTERVAL);
    asking.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut tick = interval(args.interval);
    tick.set_missed_tick_behavior(MissedTickBehavior::Skip);
    tick.tick().await;
    invocation.output.expect_records();
    let ending = invocation.interrupted();
    tokio::pin!(ending);
    let mut left = args.count.unwrap_or(u64::MAX);
    while left > 0 {
        tokio::select! {
            _ = &mut ending => return Ok(()),
            message = connection.unless_denied(question, connection.unless_denied(events, messages.next())) => {
                let message = match message.flatten() {
                    // The next question goes to the next connection.
                    Err(error) if error.is_passing_closure() => continue,
                    message => message.map_err(super::system_error)?.ok_or(client::Error::ConnectionLost)?,
                };
                refuse_strangers(&message, question)?;
                left = left.saturating_sub(watched.take(&message, invocation)?);
            }
            _ = asking.tick() => connection.publish(question, Some(&inbox), None, "{}".into()).await?,
            _ = tick.tick() => left = left.saturating_sub(u64::from(draw(watched, invocation)?)),
        }
    }
    Ok(())
}

/// Without a user of the system account nobody hears the question.
fn refuse_strangers(message: &Message, question: &str) -> Result<(), CommandError> {
    if message.status == Some(client::StatusCode::NO_RESPONDERS) {
        return Err(super::system_error(client::Error::NoResponders { subject: question.to_owned() }));
    }
    Ok(())
}

/// Draws the table when people read it; says whether it did.
fn draw(watched: &impl Watched, invocation: &mut Invocation) -> Result<bool, CommandError> {
    if !invocation.output.is_table() {
        invocation.output.flush()?;
        return Ok(false);
    }
    invocation.output.clear_screen()?;
    invocation.output.blocks(&watched.view())?;
    invocation.output.flush()?;
    Ok(true)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn whoever_is_silent_is_forgotten() {
        let start = Instant::now();
        let (mut known, later) = (Known::new(2), start + SILENCE_MAX);
        known.remember("a", 1, start);
        known.remember("b", 2, start + ASK_INTERVAL);
        known.remember("c", 3, later);
        assert_eq!(known.present(later).collect::<Vec<_>>(), [&1, &2], "there was no room for a third one");
        let after = later + Duration::from_secs(1);
        assert_eq!(known.present(after).collect::<Vec<_>>(), [&2]);
        known.remember("c", 3, after);
        assert_eq!(known.present(after).collect::<Vec<_>>(), [&2, &3]);
        assert_eq!(known.get(&"a"), None);
    }
}
