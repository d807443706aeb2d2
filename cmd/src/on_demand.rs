//! [`OnDemand`]: the verbs of a noun, which are defined only when they are needed.
//!
//! Defining all commands takes longer than a short command does. The `defer` of clap does not help, since it defines a command
//! only while it parses, and this program reads and changes the definition before that.

use clap::builder::{CommandExt, Resettable, StyledStr};
use clap::{ArgMatches, Command, FromArgMatches, Subcommand};

/// Verbs that are missing from the definition of their noun until [`defined`] adds them.
#[derive(Debug)]
pub(crate) struct OnDemand<Verbs>(pub(crate) Verbs);

/// The function that adds the verbs to a noun.
#[derive(Clone, Copy, Debug)]
struct AddVerbs(fn(Command) -> Command);

impl CommandExt for AddVerbs {}

/// Adds the verbs to those commands of the first level that `is_needed` chooses.
pub(crate) fn defined(root: Command, is_needed: impl Fn(&Command) -> bool) -> Command {
    root.mut_subcommands(|noun| {
        let Some(AddVerbs(add_verbs)) = noun.get::<AddVerbs>().copied().filter(|_| is_needed(&noun)) else {
            return noun;
        };
        // The doc comment of the verbs' type would replace the description of the noun.
        let about = Resettable::<StyledStr>::from(noun.get_about().cloned());
        let long_about = Resettable::<StyledStr>::from(noun.get_long_about().cloned());
        add_verbs(noun).about(about).long_about(long_about)
    })
}

impl<Verbs: Subcommand> Subcommand for OnDemand<Verbs> {
    fn augment_subcommands(noun: Command) -> Command {
        noun.add(AddVerbs(Verbs::augment_subcommands))
    }

    fn augment_subcommands_for_update(noun: Command) -> Command {
        noun.add(AddVerbs(Verbs::augment_subcommands_for_update))
    }

    fn has_subcommand(name: &str) -> bool {
        Verbs::has_subcommand(name)
    }
}

impl<Verbs: FromArgMatches> FromArgMatches for OnDemand<Verbs> {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Verbs::from_arg_matches(matches).map(Self)
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        self.0.update_from_arg_matches(matches)
    }
}
