//! [`SymptomHistory`]: the recent past of one count, in constant memory.

use std::time::Duration;

use super::RecentCount;

const MINUTES: usize = 10;

/// The occurrences of the last ten minutes. Times are seconds on any clock.
#[derive(Debug, Clone, Default)]
pub struct SymptomHistory {
    /// Indexed by the number of the minute, modulo their number.
    minutes: [Minute; MINUTES],
}

#[derive(Debug, Clone, Copy, Default)]
struct Minute {
    number: u64,
    count: u64,
    /// A bit for each second with an occurrence.
    seconds: u64,
    peak: u64,
}

impl SymptomHistory {
    /// How far it reaches back, less the rest of the current minute.
    pub const SPAN: Duration = Duration::from_mins(MINUTES as u64);

    /// Adds all occurrences of one second. Seconds must not go back.
    pub fn add(&mut self, second: u64, count: u64) {
        if count == 0 {
            return;
        }
        let number = second / 60;
        let minute = &mut self.minutes[(number % MINUTES as u64) as usize];
        if minute.number != number {
            *minute = Minute { number, ..Minute::default() };
        }
        minute.count = minute.count.saturating_add(count);
        minute.seconds |= 1 << (second % 60);
        minute.peak = minute.peak.max(count);
    }

    pub fn recent(&self, now_second: u64) -> RecentCount {
        let mut recent = RecentCount::default();
        for minute in self.minutes.iter().filter(|minute| minute.number + MINUTES as u64 > now_second / 60) {
            recent.count = recent.count.saturating_add(minute.count);
            recent.seconds += u64::from(minute.seconds.count_ones());
            recent.peak = recent.peak.max(minute.peak);
        }
        recent
    }
}
