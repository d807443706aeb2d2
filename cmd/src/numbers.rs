//! Counts, sizes and percentages as people write them, for all flags that take plain numbers.
//!
//! clap parses the numbers of these flags and checks their ranges. If it rejects a number such as `250,000`, `10k` or `25%`,
//! this module replaces it with its digits and parses the command line again.

use std::ffi::OsString;
use std::num::ParseIntError;

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{ArgMatches, Command};

/// Reads the arguments of the program.
///
/// # Errors
/// As clap's.
pub(crate) fn matches(command: &mut Command, arguments: &[OsString]) -> Result<ArgMatches, clap::Error> {
    let mut arguments = arguments.to_vec();
    loop {
        let error = match command.try_get_matches_from_mut(&arguments) {
            Ok(matches) => return Ok(matches),
            Err(error) => error,
        };
        // Each round replaces a number that does not consist of digits alone, so this ends.
        let Some(corrected) = corrected(command, &error, &arguments) else { return Err(explained(error)) };
        arguments = corrected;
    }
}

/// The command line with plain digits instead of the number that clap has rejected.
///
/// The same word can stand there as text, for example as a message. Only the one that was rejected changes what clap answers.
fn corrected(command: &mut Command, error: &clap::Error, arguments: &[OsString]) -> Option<Vec<OsString>> {
    let (name, value) = rejected(error)?;
    let plain = read(value, name).ok().filter(|plain| plain != value)?;
    (1..arguments.len()).find_map(|at| {
        let word = arguments.get(at)?.to_str()?;
        // The value is a word of its own, or it follows the name of its flag: `--max=10k`, `-m10k`.
        let flag = word.strip_suffix(value).filter(|flag| flag.is_empty() || flag.starts_with('-'))?;
        let mut changed = arguments.to_vec();
        *changed.get_mut(at)? = format!("{flag}{plain}").into();
        let is_solved = match command.try_get_matches_from_mut(&changed) {
            Ok(_) => true,
            Err(other) => rejected(&other) != Some((name, value)),
        };
        is_solved.then_some(changed)
    })
}

/// The argument and the value that an error is about.
fn rejected(error: &clap::Error) -> Option<(&str, &str)> {
    let context = |kind| match error.get(kind) {
        Some(ContextValue::String(text)) => Some(text.as_str()),
        Some(_) | None => None,
    };
    Some((context(ContextKind::InvalidArg)?, context(ContextKind::InvalidValue)?))
}

/// Replaces the reason that the parser of digits gives.
fn explained(error: clap::Error) -> clap::Error {
    let is_of_digits = std::error::Error::source(&error).is_some_and(|source| source.is::<ParseIntError>());
    let Some((name, value)) = rejected(&error).filter(|_| is_of_digits) else { return error };
    let Err(reason) = read(value, name) else { return error };
    let text = format!("invalid value '{value}' for '{name}': {reason}\n\nFor more information, try '--help'.\n");
    clap::Error::raw(ErrorKind::ValueValidation, text)
}

/// The digits of a number. The name of the flag's value says how to read it.
fn read(value: &str, name: &str) -> Result<String, human_input::Error> {
    match value.strip_suffix('%') {
        _ if value == "unlimited" => Ok("-1".to_owned()),
        // That of a processor can have a fraction, and be above 100.
        Some(number) if name.contains("<PERCENT>") => Ok(number.trim_end().to_owned()),
        _ if name.contains("<BYTES>") => human_input::size(value).map(|bytes| bytes.to_string()),
        _ => human_input::count(value).map(|count| count.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use clap::{Arg, value_parser};

    use super::*;

    fn read(line: &[&str]) -> Result<(i64, u8, String), clap::Error> {
        let mut command = Command::new("x").args([
            Arg::new("max")
                .short('m')
                .long("max")
                .visible_alias("most")
                .value_parser(value_parser!(i64))
                .allow_hyphen_values(true),
            Arg::new("block").long("block").value_name("BYTES").value_parser(value_parser!(i64)),
            Arg::new("share").long("share").value_name("PERCENT").value_parser(value_parser!(u8).range(0..=100)),
            Arg::new("body"),
        ]);
        let words: Vec<OsString> = [&["x"], line].concat().iter().map(OsString::from).collect();
        let matches = matches(&mut command, &words)?;
        let number = matches.get_one("max").or(matches.get_one("block")).copied().unwrap_or_default();
        let body = matches.get_one::<String>("body").cloned().unwrap_or_default();
        Ok((number, matches.get_one("share").copied().unwrap_or_default(), body))
    }

    #[test]
    fn numbers_are_read_as_people_write_them() {
        let read = |line: &[&str]| read(line).expect("valid");
        let body = "250,000".to_owned();
        assert_eq!(read(&["250,000", "--max", "250,000", "--share", "25%"]), (250_000, 25, body.clone()));
        assert_eq!(read(&["250,000", "--max=250,000", "--share=25 %"]), (250_000, 25, body));
        for line in [&["-m", "10k", "10k"][..], &["10k", "-m10k"], &["--most", "10k", "10k"], &["10k", "--most=10k"]] {
            assert_eq!(read(line), (10_000, 0, "10k".to_owned()), "{line:?}");
        }
        assert_eq!(read(&["--block", "64 KiB"]).0, 65_536);
        assert_eq!((read(&["--max", "unlimited"]).0, read(&["--max", "-1"]).0), (-1, -1));
    }

    #[test]
    fn other_values_stay_mistakes() {
        for line in [["--max", "x"], ["--max", "1.5"], ["--share", "101%"], ["--share", "%"]] {
            assert!(read(&line).is_err(), "{line:?}");
        }
        let unclear = read(&["--max", "250.000"]).expect_err("two meanings").to_string();
        assert!(unclear.starts_with("error: invalid value '250.000' for '--max <max>': ") && unclear.contains("point"));
    }
}
