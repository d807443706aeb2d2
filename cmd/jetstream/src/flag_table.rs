//! Flags that change a configuration, as a table. A row has the flag, its help, and what it does to the configuration.
//!
//! Flags that only have a meaning together are ordinary `clap::Args` beside the table.

use std::marker::PhantomData;

use clap::builder::{BoolValueParser, StringValueParser, TypedValueParser};
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};
use cmd_base::argument;
use cmd_base::error::CommandError;
use jetstream_api::Nanos;

/// A configuration that has a table of flags.
pub(crate) trait Configuration: Sized + 'static {
    fn table() -> Table<Self>;
}

/// A flag whose values are of type `T`.
pub(crate) struct Flag<T>(Arg, PhantomData<T>);

impl<T> Flag<T> {
    /// Accepts `-1`, which would otherwise be read as another flag.
    pub(crate) fn or_unlimited(self) -> Self {
        self.with(|flag| flag.allow_hyphen_values(true))
    }

    pub(crate) fn with(self, change: fn(Arg) -> Arg) -> Self {
        Self(change(self.0), PhantomData)
    }
}

pub(crate) fn flag<P: TypedValueParser>(
    name: &'static str,
    value_name: &'static str,
    parser: P,
    help: &'static str,
) -> Flag<P::Value> {
    Flag(named(name).value_name(value_name).value_parser(parser).help(help), PhantomData)
}

pub(crate) fn text(name: &'static str, value_name: &'static str, help: &'static str) -> Flag<String> {
    flag(name, value_name, StringValueParser::new(), help)
}

pub(crate) fn count(name: &'static str, help: &'static str) -> Flag<i64> {
    flag(name, "COUNT", value_parser!(i64), help)
}

pub(crate) fn size(name: &'static str, help: &'static str) -> Flag<i64> {
    flag(name, "SIZE", argument::size_limit, help)
}

pub(crate) fn span(name: &'static str, help: &'static str) -> Flag<Nanos> {
    flag(name, "DURATION", argument::span, help)
}

pub(crate) fn metadata() -> Flag<(String, String)> {
    flag("metadata", "KEY=VALUE", argument::pair, "Metadata as KEY=VALUE; can be repeated")
}

/// The ID is spelled as `clap::Args` spells it, because completions and other flags refer to it.
fn named(name: &str) -> Arg {
    Arg::new(name.replace('-', "_")).long(name.to_owned())
}

/// The flags of a configuration `C`, in the order of the help.
#[derive(Default)]
pub(crate) struct Table<C> {
    heading: &'static str,
    rows: Vec<Row<C>>,
}

struct Row<C> {
    flag: Arg,
    /// Called only if the flag was given, with its ID.
    effect: Box<Effect<C>>,
}

type Effect<C> = dyn Fn(&mut C, &ArgMatches, &str) -> Result<(), CommandError>;

impl<C: 'static> Table<C> {
    /// Sets the heading of the following flags.
    pub(crate) fn heading(&mut self, heading: &'static str) {
        self.heading = heading;
    }

    /// Adds a flag with one value.
    pub(crate) fn one<T: Clone + Send + Sync + 'static>(&mut self, flag: Flag<T>, set: fn(&mut C, T)) {
        self.checked(flag, move |config, value| {
            set(config, value);
            Ok(())
        });
    }

    /// Adds a flag with one value that the configuration may be unable to hold.
    pub(crate) fn checked<T: Clone + Send + Sync + 'static>(
        &mut self,
        flag: Flag<T>,
        set: impl Fn(&mut C, T) -> Result<(), CommandError> + 'static,
    ) {
        let effect = move |config: &mut C, given: &ArgMatches, id: &str| match given.get_one::<T>(id) {
            Some(value) => set(config, value.clone()),
            None => Ok(()),
        };
        self.push(flag.0, Box::new(effect));
    }

    /// Adds a flag that can be repeated.
    pub(crate) fn many<T: Clone + Send + Sync + 'static>(&mut self, flag: Flag<T>, set: fn(&mut C, Vec<T>)) {
        let effect = move |config: &mut C, given: &ArgMatches, id: &str| {
            set(config, given.get_many::<T>(id).into_iter().flatten().cloned().collect());
            Ok(())
        };
        self.push(flag.0.action(ArgAction::Append), Box::new(effect));
    }

    /// Adds a flag without a value.
    pub(crate) fn plain(&mut self, flag: Arg, set: impl Fn(&mut C) + 'static) {
        let effect = move |config: &mut C, _: &ArgMatches, _: &str| {
            set(config);
            Ok(())
        };
        // Without a parser, the program would hide its empty list of possible values, which clap forbids for such a flag.
        self.push(flag.action(ArgAction::SetTrue).value_parser(value_parser!(bool)), Box::new(effect));
    }

    /// Adds `--NAME[=BOOL]`, and the hidden `--no-NAME` of the official tool. If both are given, the latter wins.
    pub(crate) fn switch(&mut self, name: &'static str, help: &'static str, set: fn(&mut C, bool)) {
        let switch = flag(name, "BOOL", BoolValueParser::new(), help);
        self.one(switch.with(|flag| flag.num_args(0..=1).require_equals(true).default_missing_value("true")), set);
        self.plain(named(&format!("no-{name}")).hide(true), move |config| set(config, false));
    }

    fn push(&mut self, flag: Arg, effect: Box<Effect<C>>) {
        self.rows.push(Row { flag: flag.help_heading(self.heading), effect });
    }
}

/// A flag for [`Table::plain`].
pub(crate) fn bare(name: &'static str, help: &'static str) -> Arg {
    named(name).help(help)
}

/// The flags of the table of `C` that a command line has.
#[derive(Debug)]
pub(crate) struct TableFlags<C>(ArgMatches, PhantomData<C>);

impl<C: Configuration> TableFlags<C> {
    pub(crate) fn has(&self, id: &str) -> bool {
        self.0.value_source(id) == Some(clap::parser::ValueSource::CommandLine)
    }

    /// Changes the settings that the flags name, in the order of the table.
    pub(crate) fn apply(&self, config: &mut C) -> Result<(), CommandError> {
        for row in C::table().rows {
            let id = row.flag.get_id().as_str();
            if self.has(id) {
                (row.effect)(config, &self.0, id)?;
            }
        }
        Ok(())
    }
}

impl<C: Configuration> clap::Args for TableFlags<C> {
    fn augment_args(command: Command) -> Command {
        command.args(C::table().rows.into_iter().map(|row| row.flag))
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl<C> clap::FromArgMatches for TableFlags<C> {
    fn from_arg_matches(given: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self(given.clone(), PhantomData))
    }

    fn update_from_arg_matches(&mut self, given: &ArgMatches) -> Result<(), clap::Error> {
        self.0.clone_from(given);
        Ok(())
    }
}
