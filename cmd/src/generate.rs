//! Completions and manual pages, made from the definition of the command line.

use std::fs;
use std::io;
use std::path::Path;

use clap::Command;
use clap_complete::Shell;
use cmd_base::local_file;

use crate::{cli, completion, examples};

/// The shells that have a completion script.
const SHELLS: [Shell; 5] = [Shell::Bash, Shell::Zsh, Shell::Fish, Shell::PowerShell, Shell::Elvish];

/// A file to write: its name and content.
pub(crate) type Generated = (String, Vec<u8>);

/// The completion scripts of all shells under the names that the shells expect.
pub(crate) fn completions() -> Vec<Generated> {
    SHELLS
        .iter()
        .map(|shell| (clap_complete::Generator::file_name(shell, "nats-rs"), completion::script(*shell)))
        .collect()
}

/// The manual pages of the program and of every visible command, `nats-rs-context-ls.1` for `nats-rs context ls`.
pub(crate) fn manual_pages() -> io::Result<Vec<Generated>> {
    let mut root = cli::command();
    root.build();
    let mut pages = Vec::new();
    collect_pages(&root, &[], &mut pages)?;
    Ok(pages)
}

/// The manual page of one command, given by its words; `None` when there is no such command.
pub(crate) fn manual_page(words: &[String]) -> io::Result<Option<Vec<u8>>> {
    let mut root = cli::command();
    root.build();
    find(&mut root, words)
        .map(|(command, path)| render(command, &Vec::from_iter(path.iter().map(String::as_str))))
        .transpose()
}

/// The help of one command; empty when there is no such command.
pub(crate) fn help(words: &[String]) -> String {
    let mut root = examples::in_help(cli::command());
    root.build();
    find(&mut root, words).map_or_else(String::new, |(command, _)| command.render_long_help().to_string())
}

/// The command that is called by these words, which can be aliases, and the names that lead to it.
fn find<'a>(root: &'a mut Command, words: &[String]) -> Option<(&'a mut Command, Vec<String>)> {
    words.iter().try_fold((root, Vec::new()), |(command, mut path), word| {
        let found = command.find_subcommand_mut(word)?;
        path.push(found.get_name().to_owned());
        Some((found, path))
    })
}

fn collect_pages(command: &Command, path: &[&str], pages: &mut Vec<Generated>) -> io::Result<()> {
    pages.push((format!("{}.1", page_name(path)), render(command, path)?));
    for child in command.get_subcommands().filter(|child| !child.is_hide_set()) {
        collect_pages(child, &[path, &[child.get_name()]].concat(), pages)?;
    }
    Ok(())
}

fn page_name(path: &[&str]) -> String {
    [&["nats-rs"], path].concat().join("-")
}

fn render(command: &Command, path: &[&str]) -> io::Result<Vec<u8>> {
    /// The section that every page has after its options and subcommands.
    const EXTRA: &str = ".SH EXTRA\n";
    let mut page = Vec::new();
    // The generator leaves out the descriptions of options that a short help omits.
    let named = command.clone().name(page_name(path)).version(env!("CARGO_PKG_VERSION"));
    let named = named.mut_args(|argument| argument.hide_short_help(false));
    clap_mangen::Man::new(named).date("").render(&mut page)?;
    Ok(String::from_utf8_lossy(&page).replacen(EXTRA, &(examples::in_roff(path) + EXTRA), 1).into_bytes())
}

/// Writes files into a directory, and removes the manual pages of commands that no longer exist.
pub(crate) fn write_folder(folder: &Path, files: &[Generated]) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let is_wanted = files.iter().any(|(name, _)| entry.file_name() == name.as_str());
        if !is_wanted && entry.file_type()?.is_file() && is_generated_page(&entry.path()) {
            fs::remove_file(entry.path())?;
        }
    }
    files.iter().try_for_each(|(name, content)| local_file::write(folder.join(name), content))
}

/// Whether a file has the name and the title line that [`render`] gives a page.
fn is_generated_page(path: &Path) -> bool {
    let name = path.file_name().and_then(|name| name.to_str()?.strip_suffix(".1")).unwrap_or_default();
    let is_title = |line: &str| line.starts_with(&format!(".TH {name} 1 ")) && line.contains(&format!("\"{name} "));
    name.starts_with("nats-rs-") && fs::read_to_string(path).is_ok_and(|page| page.lines().any(is_title))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assert_up_to_date(folder: &str, files: &[Generated]) {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("..").join(folder);
        for (name, content) in files {
            let found = fs::read(folder.join(name)).unwrap_or_default();
            assert!(found == *content, "{name} is out of date: run 'cargo run -- generate'");
        }
        let count = fs::read_dir(&folder).expect("the folder exists").count();
        assert_eq!(count, files.len(), "{} holds other files: run 'cargo run -- generate'", folder.display());
    }

    #[test]
    fn checked_in_completions_are_up_to_date() {
        assert_up_to_date("completions", &completions());
    }

    #[test]
    fn checked_in_manual_pages_are_up_to_date() {
        assert_up_to_date("man", &manual_pages().expect("pages are rendered in memory"));
    }
}
