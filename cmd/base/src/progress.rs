//! Progress on standard error, only if that is a terminal.

use indicatif::{MultiProgress, ProgressBar, ProgressDrawTarget, ProgressStyle};

use crate::output::is_screen;

/// A group of bars; hidden when standard error is not a terminal or quiet was asked for.
pub struct Progress {
    bars: MultiProgress,
}

impl Progress {
    /// Makes a group.
    pub fn new(is_wanted: bool) -> Self {
        let is_shown = is_wanted && is_screen(&std::io::stderr());
        let target = if is_shown { ProgressDrawTarget::stderr_with_hz(10) } else { ProgressDrawTarget::hidden() };
        Self { bars: MultiProgress::with_draw_target(target) }
    }

    /// Whether its bars can be seen. A hidden bar still takes time to make, and reads the clock at each step.
    pub fn is_shown(&self) -> bool {
        !self.bars.is_hidden()
    }

    /// Adds a bar that counts up to a total.
    pub fn bar(&self, label: &str, total: u64) -> ProgressBar {
        let style =
            ProgressStyle::with_template("{prefix:>12} [{wide_bar}] {percent:>3}% {pos}/{len} {per_sec} ETA {eta}");
        let style = style.expect("the template is well formed").progress_chars("=> ");
        self.bars.add(ProgressBar::new(total).with_style(style).with_prefix(label.to_owned()))
    }

    /// Adds a bar that counts bytes up to a total, with rate and time left.
    pub fn byte_bar(&self, label: &str, total: u64) -> ProgressBar {
        let style = ProgressStyle::with_template(
            "{prefix:>12} [{wide_bar}] {percent:>3}% {bytes}/{total_bytes} {bytes_per_sec} ETA {eta}",
        );
        let style = style.expect("the template is well formed").progress_chars("=> ");
        self.bars.add(ProgressBar::new(total).with_style(style).with_prefix(label.to_owned()))
    }

    /// Removes all bars.
    pub fn clear(&self) {
        // Nothing is lost when the terminal went away meanwhile.
        self.bars.clear().ok();
    }
}
