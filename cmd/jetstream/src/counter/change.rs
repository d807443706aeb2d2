//! `nats-rs counter incr|decr`.

use client::HeaderMap;
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use jetstream_api::headers::INCREMENT;

use super::get::CounterReading;
use super::value::with_stream_hint;

/// Arguments of the commands.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject of the counter
    subject: String,
    /// Amount, a decimal number of any length
    #[arg(default_value = "1", allow_hyphen_values = true, value_parser = number)]
    value: String,
}

/// Changes a counter and shows its new value.
pub(super) async fn run(args: &Args, is_negated: bool, invocation: &mut Invocation) -> Result<(), CommandError> {
    let is_negative = args.value.starts_with('-') != is_negated;
    let digits = args.value.trim_start_matches(['+', '-']);
    let mut headers = HeaderMap::new();
    headers.insert(INCREMENT, format!("{}{digits}", if is_negative { '-' } else { '+' }));
    let jetstream = invocation.jetstream().await?;
    jetstream.check_sole_receiver(&args.subject).await?;
    let published = jetstream.publish(&args.subject, Some(headers), bytes::Bytes::new()).await;
    let ack = published.map_err(|error| {
        let is_unheard = matches!(error, client::Error::NoResponders { .. });
        let error = CommandError::from(error);
        if is_unheard { with_stream_hint(error, &args.subject) } else { error }
    })?;
    Ok(invocation.output.show(&CounterReading { subject: args.subject.clone(), value: ack.value })?)
}

fn number(text: &str) -> Result<String, String> {
    let digits = text.strip_prefix(['+', '-']).unwrap_or(text);
    let is_number = !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit());
    if is_number { Ok(text.to_owned()) } else { Err("a whole number".to_owned()) }
}
