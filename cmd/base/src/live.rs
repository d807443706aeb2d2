//! Figures that are shown again and again: charts on a terminal, a record for each turn elsewhere.

use std::pin::pin;
use std::time::Duration;

use serde::Serialize;

use crate::argument;
use crate::error::CommandError;
use crate::graph::Charts;
use crate::invocation::Invocation;
use crate::output::is_screen;

/// Size of a terminal that does not tell.
const SIZE_DEFAULT: (usize, usize) = (80, 24);

/// Flags of commands that show figures again and again.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct LiveFlags {
    /// Sampling interval
    #[arg(long, value_name = "DURATION", value_parser = argument::interval, default_value = "1s")]
    interval: Duration,
    /// Exit after this many samples
    #[arg(long, value_name = "COUNT")]
    count: Option<u64>,
}

/// One turn's figures.
pub trait Sample: Serialize {
    /// The figures in the order of the charts.
    fn figures(&self) -> Vec<f64>;
    /// One line for people who are not at a terminal.
    fn line(&self) -> String;
}

/// Takes samples until there are enough or the command is interrupted.
pub async fn follow<T: Sample, F: AsyncFnMut(Duration) -> Result<T, CommandError>>(
    flags: LiveFlags,
    mut charts: Charts,
    invocation: &mut Invocation,
    mut sample: F,
) -> Result<(), CommandError> {
    let is_drawn = is_drawn(invocation);
    let mut stop = pin!(invocation.interrupted());
    let mut tick = tokio::time::interval(flags.interval);
    // The first tick comes at once.
    tick.tick().await;
    invocation.output.expect_records();
    let mut taken = 0;
    while flags.count.is_none_or(|count| taken < count) {
        tokio::select! {
            biased;
            _ = &mut stop => break,
            _ = tick.tick() => {}
        }
        let sample = sample(flags.interval).await?;
        taken += 1;
        if is_drawn {
            charts.push(&sample.figures());
            draw(&charts, invocation)?;
        } else {
            invocation.output.record(&sample, |_| sample.line() + "\n")?;
        }
        invocation.output.flush()?;
    }
    Ok(())
}

/// Whether there is a terminal to draw on.
pub fn is_drawn(invocation: &Invocation) -> bool {
    invocation.output.is_table() && is_screen(&std::io::stdout())
}

/// Draws charts over what the terminal shows.
pub fn draw(charts: &Charts, invocation: &mut Invocation) -> Result<(), CommandError> {
    let (width, height) = terminal_size();
    invocation.output.clear_screen()?;
    Ok(invocation.output.text(&charts.render(width, height))?)
}

fn terminal_size() -> (usize, usize) {
    match rustix::termios::tcgetwinsize(std::io::stdout()) {
        Ok(size) if size.ws_col > 0 && size.ws_row > 0 => (usize::from(size.ws_col), usize::from(size.ws_row)),
        Ok(_) | Err(_) => SIZE_DEFAULT,
    }
}
