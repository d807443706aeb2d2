//! `nats-rs service req`: finds the subject of an endpoint and sends a request there.

use client::{ServiceInfo, ServiceSelection, service_infos};
use cmd_base::argument::{self, Header};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::payload::PayloadArgs;
use cmd_base::translate;

use super::{none_found, service_error};
use crate::request;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the service
    service: String,
    /// Name of the endpoint
    endpoint: String,
    #[command(flatten)]
    payload: PayloadArgs,
    /// Print only the bodies of the replies
    #[arg(short, long)]
    raw: bool,
    /// Header to add; can be repeated
    #[arg(short = 'H', long = "header", value_name = "NAME:VALUE", value_parser = argument::header)]
    headers: Vec<Header>,
    /// Number of requests
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Program that receives each body on standard input and whose output is printed instead; {{Subject}} is
    /// replaced
    #[arg(long, value_name = "COMMAND", value_parser = translate::split_words_value)]
    translate: Option<translate::Words>,
}

/// Sends the request.
pub(crate) async fn run(args: Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let services = ServiceSelection { name: Some(&args.service), id: None };
    let infos = service_infos(&connection, services).await.map_err(service_error)?;
    let info = infos.first().ok_or_else(none_found)?;
    let subject = subject_of(info, &args.endpoint)?;
    let mut request = request::Args::to_service(subject, args.payload, args.headers, args.count, args.raw);
    request.translate = args.translate;
    request::run(&request, invocation).await
}

fn subject_of(info: &ServiceInfo, name: &str) -> Result<String, CommandError> {
    if let Some(endpoint) = info.endpoints.iter().find(|endpoint| endpoint.name == name) {
        return Ok(endpoint.subject.clone());
    }
    let names: Vec<&str> = info.endpoints.iter().map(|endpoint| endpoint.name.as_str()).collect();
    let message = format!("the service {:?} has no endpoint {name:?}", info.identity.name);
    let hint = if names.is_empty() { "it has no endpoints".to_owned() } else { format!("it has {}", names.join(", ")) };
    Err(CommandError::message(CommandErrorKind::NotFound, message).hint(hint).did_you_mean(name, &names))
}
