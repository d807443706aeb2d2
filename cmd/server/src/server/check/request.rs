//! `nats-rs server check request`.

use std::time::{Duration, Instant};

use client::{Check, CheckStatus, Limits, Message, Metric};
use cmd_base::argument::{self, Header};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use regex::bytes::Regex;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Subject of the request
    #[arg(long)]
    subject: String,
    /// Body of the request
    #[arg(long, default_value = "")]
    payload: String,
    /// Header of the request; can be repeated
    #[arg(long = "headers", alias = "header", value_name = "NAME:VALUE", value_parser = argument::header)]
    headers: Vec<Header>,
    /// Regular expression that the response must match
    #[arg(long, value_name = "REGEX")]
    match_payload: Option<Regex>,
    /// Header that the response must have; can be repeated
    #[arg(long, value_name = "NAME:VALUE", value_parser = argument::header)]
    match_headers: Vec<Header>,
    /// Warn if the response takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "0")]
    response_warn: Duration,
    /// Critical if the response takes longer than this
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "0")]
    response_critical: Duration,
}

pub(super) async fn check(args: &Args, invocation: &Invocation) -> Result<Check, CommandError> {
    let headers = argument::header_map(&args.headers).map_err(CommandError::usage)?;
    let mut check = Check::new("request", args.subject.clone());
    let connection = match invocation.connect().await {
        Ok(connection) => connection,
        Err(error) => {
            check.critical(format!("connection failed: {}", error.summary()));
            return Ok(check);
        }
    };
    let limits = Limits::seconds(args.response_warn, args.response_critical);
    let start = Instant::now();
    let answer = connection.request(&args.subject, headers, args.payload.clone().into()).await;
    let taken = start.elapsed();
    check.metric(Metric::seconds("time", "How long the request took", taken).at_most(limits));
    match answer {
        Err(error) => check.critical(format!("could not send request: {error}")),
        Ok(answer) => judge(args, &answer, taken, limits, &mut check),
    }
    Ok(check)
}

fn judge(args: &Args, answer: &Message, taken: Duration, limits: Limits, check: &mut Check) {
    if args.match_payload.as_ref().is_some_and(|wanted| !wanted.is_match(&answer.payload)) {
        check.critical("response does not match regexp");
    }
    for wanted in &args.match_headers {
        let found = answer.headers.as_ref().and_then(|headers| headers.get(wanted.name.as_str()));
        let found = found.unwrap_or_default();
        if found != wanted.value {
            check.critical(format!("invalid header {:?} = {found:?}", wanted.name));
        }
    }
    let status = limits.judge_span(taken);
    if status != CheckStatus::Ok {
        check.add(status, format!("response took {}ms", taken.as_millis()));
    }
    check.ok_if_clean("Valid response");
}
