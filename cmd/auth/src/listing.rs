//! How JWTs, their parts and their changes are printed.

use clock::Timestamp;
use cmd_base::audience;
use cmd_base::change_report::ChangeReport;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, View, to_yaml};
use serde::Serialize;
use serde_json::Value;

use crate::Result;
use crate::claims::{now, text};
use crate::store::Entity;

/// The status of a JWT without a problem, and of a revoked user.
pub(crate) const VALID: &str = "valid";
pub(crate) const REVOKED: &str = "revoked";

/// A line in a list of JWTs.
#[derive(Serialize)]
pub(crate) struct Row {
    pub(crate) name: String,
    key: String,
    expires: Option<String>,
    pub(crate) status: String,
    #[serde(skip)]
    pub(crate) expires_at: Option<i64>,
}

impl Row {
    pub(crate) fn new(name: &str, claims: &Value, problem: Option<String>) -> Self {
        let expires_at = claims["exp"].as_i64().filter(|seconds| *seconds != 0);
        let by_time = if expires_at.is_some_and(|expires| expires <= now()) {
            "expired"
        } else if claims["nbf"].as_i64() > Some(now()) {
            "not valid yet"
        } else {
            VALID
        };
        Self {
            name: name.to_owned(),
            key: text(&claims["sub"]).to_owned(),
            expires: expires_at.map(time_text),
            status: problem.unwrap_or_else(|| by_time.to_owned()),
            expires_at,
        }
    }
}

pub(crate) fn time_text(seconds: i64) -> String {
    Timestamp::from_nanos(seconds.saturating_mul(1_000_000_000)).to_string()
}

/// Flags of `ls`.
#[derive(Debug, clap::Args)]
pub struct ListArgs {
    /// Print only the names
    #[arg(long)]
    names: bool,
}

impl ListArgs {
    pub(crate) fn show(&self, invocation: &mut Invocation, title: &str, rows: &[Row]) -> Result {
        if self.names {
            return Ok(invocation.output.show_names(&Vec::from_iter(rows.iter().map(|row| &row.name)))?);
        }
        show_rows(invocation, title, rows)
    }
}

pub(crate) fn show_rows(invocation: &mut Invocation, title: &str, rows: &[Row]) -> Result {
    Ok(invocation.output.show_list(rows, |rows| {
        let table = Columns::of(rows)
            .text("Name", |row| &row.name)
            .text("Key", |row| &row.key)
            .text("Expires", |row| audience::time_text(row.expires.as_deref().unwrap_or("never")))
            .text("Status", |row| &row.status)
            .titled(title);
        vec![table]
    })?)
}

/// Prints JSON objects; each column has a heading and the name of its field.
pub(crate) fn show_items(
    invocation: &mut Invocation,
    title: &str,
    items: &[Value],
    columns: &[(&str, &str)],
) -> Result {
    Ok(invocation.output.show_list(items, |items| {
        let cell = |value: &Value| {
            if value.is_null() || value.is_string() { text(value).to_owned() } else { value.to_string() }
        };
        let mut table = Columns::of(items);
        for (heading, name) in columns {
            table = match *name {
                "until" => table.text(heading, move |item| audience::time_text(text(&item[name]))),
                _ => table.text(heading, move |item| cell(&item[name])),
            };
        }
        vec![table.titled(title)]
    })?)
}

#[derive(Serialize)]
struct Shown<'a>(&'a Value);

impl View for Shown<'_> {
    fn view(&self) -> Vec<Block> {
        vec![Block::Text(to_yaml(self.0))]
    }
}

pub(crate) fn show_value(invocation: &mut Invocation, value: &Value) -> Result {
    Ok(invocation.output.show(&Shown(value))?)
}

/// Flags of `info`.
#[derive(Debug, clap::Args)]
pub struct InfoArgs {
    /// Print the JWT itself, for 'import' in another store
    #[arg(long)]
    pub(crate) raw: bool,
}

impl InfoArgs {
    pub(crate) fn show(&self, invocation: &mut Invocation, entity: &Entity) -> Result {
        if self.raw {
            return Ok(invocation.output.bytes(format!("{}\n", entity.token).as_bytes())?);
        }
        show_value(invocation, &entity.claims)
    }
}

pub(crate) fn show_change(
    invocation: &mut Invocation,
    action: &'static str,
    entity: &Entity,
    sentence: String,
) -> Result {
    show_report(invocation, ChangeReport::new(action, false, sentence), entity)
}

/// Prints what a dry run would have done.
pub(crate) fn show_planned(invocation: &mut Invocation, action: &'static str, entity: &Entity, done: String) -> Result {
    show_report(invocation, ChangeReport::new(action, true, done), entity)
}

fn show_report(invocation: &mut Invocation, report: ChangeReport, entity: &Entity) -> Result {
    Ok(invocation.output.show(&report.of_ours().with("name", entity.name()).with("key", entity.key()))?)
}
