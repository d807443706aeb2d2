//! `nats-rs service stats`.

use std::time::Duration;

use client::{ServiceSelection, ServiceStats, service_stats};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use cmd_base::output::{Block, Columns, OutputFormat};
use cmd_base::quantity;

use super::{none_found, print_json, service_error};

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the service
    service: String,
    /// ID of an instance
    id: Option<String>,
}

/// Shows the figures of all instances.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let connection = invocation.connect().await?;
    let services = ServiceSelection { name: Some(&args.service), id: args.id.as_deref() };
    let stats = service_stats(&connection, services).await.map_err(service_error)?;
    if stats.is_empty() {
        return Err(none_found());
    }
    if invocation.output.format() == OutputFormat::Json {
        return print_json(&stats, invocation);
    }
    Ok(invocation.output.show_list(&stats, |stats| view(stats, &args.service))?)
}

fn view(instances: &[ServiceStats], service: &str) -> Vec<Block> {
    let span = |nanos: u64| quantity::span(Duration::from_nanos(nanos));
    let mut rows = Vec::new();
    for instance in instances {
        rows.extend(instance.endpoints.iter().map(|endpoint| (&instance.identity.id, endpoint)));
    }
    let table = Columns::of(&rows)
        .text("ID", |(id, _)| id)
        .text("Endpoint", |(_, endpoint)| &endpoint.name)
        .count("Requests", |(_, endpoint)| endpoint.num_requests)
        .text("Queue Group", |(_, endpoint)| &endpoint.queue_group)
        .count("Errors", |(_, endpoint)| endpoint.num_errors)
        .number("Processing Time", |(_, endpoint)| span(endpoint.processing_time))
        .number("Average Time", |(_, endpoint)| span(endpoint.average_processing_time))
        .titled(format!("{service} Service Statistics"));
    let sum = |value: fn(&client::EndpointStats) -> u64| {
        rows.iter().map(|(_, endpoint)| value(endpoint)).fold(0, u64::saturating_add)
    };
    let requests = sum(|endpoint| endpoint.num_requests);
    let errors = sum(|endpoint| endpoint.num_errors);
    let time = sum(|endpoint| endpoint.processing_time);
    let mean = time.checked_div(requests).unwrap_or(0);
    let totals = format!(
        "{}, {}, {} of processing, {} on average",
        quantity::counted(requests, "request"),
        quantity::counted(errors, "error"),
        span(time),
        span(mean)
    );
    vec![table, Block::sentence(totals)]
}
