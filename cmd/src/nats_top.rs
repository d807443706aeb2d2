//! The command line of the official nats-top, for programs and people who call this one by that name.
//!
//! It follows the rules of Go: flags have one dash or two, and switches accept `=true` and `=false`. nats-top knows neither
//! `NATS_URL` nor contexts: without `-s`, it reads the monitoring port of this host. It starts with the connections.

use std::ffi::OsString;

use clap::ValueEnum;
use cmd_base::output::OutputFormat;

/// Flags with a value, and the flags of `top` that they correspond to.
const VALUES: [(&str, &str); 12] = [
    ("s", "server"),
    ("m", "monitor-port"),
    ("ms", "https-port"),
    ("n", "limit"),
    ("d", "delay"),
    ("r", "max-refresh"),
    ("o", "snapshot"),
    ("l", "delimiter"),
    ("sort", "sort"),
    ("cert", "cert"),
    ("key", "key"),
    ("cacert", "cacert"),
];

/// The same for switches.
const SWITCHES: [(&str, &str); 6] = [
    ("b", "raw"),
    ("k", "insecure"),
    ("lookup", "lookup"),
    ("u", "display-subscriptions-column"),
    ("display-subscriptions-column", "display-subscriptions-column"),
    ("v", "version"),
];

/// Returns the arguments of the program that do what nats-top does with `words`, or `None` if nats-top does not accept them.
/// They may then be valid arguments of `top`, which has more flags.
pub(crate) fn translate(words: &[OsString]) -> Option<Vec<OsString>> {
    let find = |flags: &[(&str, &'static str)], name: &str| {
        flags.iter().find(|(official, _)| *official == name).map(|(_, own)| *own)
    };
    let mut translated: Vec<OsString> = vec!["top".into(), "--view=connections".into()];
    let mut has_host = false;
    let mut words = words.iter();
    while let Some(word) = words.next() {
        let flag = word.to_str()?.strip_prefix('-')?;
        let flag = flag.strip_prefix('-').unwrap_or(flag);
        let (name, value) = flag.split_once('=').map_or((flag, None), |(name, value)| (name, Some(value)));
        if let Some(own) = find(&SWITCHES, name) {
            let is_on = value.map_or(Some(true), switch_value)?;
            match own {
                "version" if is_on => return Some(vec!["--version".into()]),
                _ if is_on => translated.push(format!("--{own}").into()),
                _ => {}
            }
            continue;
        }
        let own = find(&VALUES, name)?;
        let value = value.map(OsString::from).or_else(|| words.next().cloned())?;
        // `top` prints its output in these formats; a file of such a name is less likely.
        if own == "snapshot" && OutputFormat::from_str(&value.to_string_lossy(), true).is_ok() {
            return None;
        }
        has_host |= own == "server";
        let mut argument = OsString::from(format!("--{own}="));
        argument.push(value);
        translated.push(argument);
    }
    if !has_host {
        translated.push("--server=127.0.0.1".into());
    }
    Some(translated)
}

fn switch_value(text: &str) -> Option<bool> {
    match text {
        "1" | "t" | "T" | "true" | "TRUE" | "True" => Some(true),
        "0" | "f" | "F" | "false" | "FALSE" | "False" => Some(false),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(line: &str) -> Option<String> {
        let words: Vec<OsString> = line.split_whitespace().map(OsString::from).collect();
        translate(&words).map(|words| words.join(" ".as_ref()).into_string().expect("text"))
    }

    #[test]
    fn official_command_lines_are_translated() {
        let start = "top --view=connections";
        for (line, expected) in [
            ("", "--server=127.0.0.1"),
            ("-s h -m 1 -r -1", "--server=h --monitor-port=1 --max-refresh=-1"),
            ("--s=h -ms 8443 -k -b=true -lookup=false", "--server=h --https-port=8443 --insecure --raw"),
            ("-s h --sort subs -o - -l ,", "--server=h --sort=subs --snapshot=- --delimiter=,"),
        ] {
            assert_eq!(translated(line), Some(format!("{start} {expected}")), "{line}");
        }
        assert_eq!(translated("-s h --v"), Some("--version".to_owned()));
    }

    #[test]
    fn the_flags_of_top_alone_are_left_to_it() {
        for line in ["--view streams", "-o json", "east-1", "--context ops", "-b=maybe", "-m"] {
            assert_eq!(translated(line), None, "{line}");
        }
    }

    #[test]
    fn top_has_every_flag() {
        let mut root = crate::cli::definition();
        root.build();
        let top = root.find_subcommand("top").expect("the command exists");
        for (_, own) in VALUES.iter().chain(&SWITCHES).filter(|(_, own)| *own != "version") {
            assert!(top.get_arguments().any(|argument| argument.get_long() == Some(own)), "--{own}");
        }
    }
}
