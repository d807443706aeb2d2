//! The threads of this process.

/// Lowers the priority of the calling thread. Other systems have one priority for the whole process, which stays as it is.
pub fn lower_thread_priority(niceness: i32) {
    if cfg!(target_os = "linux") {
        // After a failure the thread only keeps its priority.
        let _ = rustix::process::nice(niceness);
    }
}

/// Whether the calling thread has a lower priority than the first thread of the process. On other systems it never has.
pub fn has_low_priority() -> bool {
    use rustix::process::{getpid, getpriority_process};

    matches!((getpriority_process(None), getpriority_process(Some(getpid()))), (Ok(own), Ok(first)) if own > first)
}

/// What the threads of the process are called and do, a line each: what comes closest to the stacks of a Go program.
/// Empty on other systems.
pub fn describe_threads() -> String {
    let tasks = std::fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    let stats = tasks.filter_map(|task| std::fs::read_to_string(task.path().join("stat")).ok());
    let mut lines: Vec<_> = stats.filter_map(|stat| thread_line(&stat)).collect();
    lines.sort();
    lines.into_iter().map(|(_, line)| line).collect()
}

/// The number of a thread, and what its line `12 (name) S …` says.
fn thread_line(stat: &str) -> Option<(u64, String)> {
    /// Where the times in user and in system mode stand behind the name, in hundredths of a second.
    const TIMES: std::ops::RangeInclusive<usize> = 11..=12;
    let (id, rest) = stat.split_once(" (")?;
    // The name may hold brackets itself.
    let (name, fields) = rest.rsplit_once(") ")?;
    let fields: Vec<&str> = fields.split(' ').collect();
    let hundredths: u64 = fields.get(TIMES)?.iter().filter_map(|time| time.parse::<u64>().ok()).sum();
    let state = match *fields.first()? {
        "R" => "running",
        "S" => "waiting",
        "D" => "waiting for the disk",
        "T" | "t" => "stopped",
        _ => "ending",
    };
    let id = id.parse().ok()?;
    let seconds = hundredths / 100;
    let rest = hundredths % 100;
    Some((id, format!("thread {id} [{state}]: {name}, {seconds}.{rest:02}s of CPU\n")))
}

#[cfg(test)]
mod tests {
    #[test]
    fn threads_have_a_line_each() {
        let line = super::thread_line("12 (a) b) S 1 2 3 4 5 6 7 8 9 10 1200 34 0 0").expect("complete");
        assert_eq!(line, (12, "thread 12 [waiting]: a) b, 12.34s of CPU\n".to_owned()));
        assert_eq!(super::thread_line("12 (a) S 1 2"), None);
    }
}
