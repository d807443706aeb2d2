//! `nats-rs service serve`: a service to try clients and tools with, which sends back what it gets.
//!
//! Source: ADR-32, "Service API".

use std::collections::BTreeMap;
use std::time::Instant;

use bytes::Bytes;
use client::{
    Connection, EndpointStats, HeaderMap, Message, ServiceEndpoint, ServiceIdentity, ServiceInfo, ServicePing,
    ServiceSelection, ServiceStats, ServiceVerb,
};
use clock::Rng;
use cmd_base::argument::{self, Header};
use cmd_base::error::CommandError;
use cmd_base::invocation::Invocation;
use futures_util::StreamExt;
use futures_util::stream::SelectAll;
use serde::Serialize;

use crate::reply::respond;

/// The queue group in which instances share the requests, as with every library.
const QUEUE: &str = "q";

/// Characters of an instance's id.
const ID_LEN: usize = 22;

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Name of the service; it responds on NAME.echo
    service: String,
    /// Header to add to responses; can be repeated
    #[arg(short = 'H', long = "header", value_name = "NAME:VALUE", value_parser = argument::header)]
    headers: Vec<Header>,
    /// Stop after this many requests
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u64).range(1..))]
    count: Option<u64>,
}

/// The service with its figures.
struct EchoService {
    identity: ServiceIdentity,
    started: String,
    figures: EndpointStats,
    headers: HeaderMap,
}

/// Serves until a signal comes or the count is reached.
pub(crate) async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let mut service = EchoService::new(args)?;
    let connection = invocation.connect().await?;
    let mut discovery = SelectAll::new();
    for verb in ServiceVerb::ALL {
        for subject in service.discovery_subjects(verb)? {
            let requests = connection.subscribe(&subject, None).await?;
            discovery.push(requests.map(move |request| (verb, request)).boxed());
        }
    }
    let subject = service.figures.subject.clone();
    let mut requests = connection.subscribe(&subject, Some(QUEUE)).await?;
    connection.confirm_subscriptions().await?;
    invocation.remark(&format!("Serving {} {} on {subject}", args.service, service.identity.id));
    let stop = invocation.interrupted();
    tokio::pin!(stop);
    while args.count.is_none_or(|count| service.figures.num_requests < count) {
        tokio::select! {
            request = requests.next() => {
                let request = request.ok_or(client::Error::ConnectionLost)?;
                service.echo(&request, &connection, invocation).await;
                invocation.remark(&format!("Handled a request of {} bytes", request.payload.len()));
            }
            asked = discovery.next() => {
                let (verb, request) = asked.ok_or(client::Error::ConnectionLost)?;
                if let Some(reply) = &request.reply {
                    respond(&connection, reply, None, service.description(verb)?, invocation).await;
                }
            }
            error = connection.lost_subscription() => return Err(error.into()),
            _ = &mut stop => break,
        }
    }
    // Answers must have left before the connection is closed.
    connection.sync().await?;
    Ok(())
}

impl EchoService {
    fn new(args: &Args) -> Result<Self, CommandError> {
        let identity = ServiceIdentity {
            name: args.service.clone(),
            id: Rng::from_system().alphanumeric(ID_LEN),
            version: "1.0.0".to_owned(),
            metadata: BTreeMap::new(),
        };
        let figures = EndpointStats {
            name: "echo".to_owned(),
            subject: format!("{}.echo", args.service),
            queue_group: QUEUE.to_owned(),
            ..EndpointStats::default()
        };
        let headers = argument::header_map(&args.headers).map_err(CommandError::usage)?.unwrap_or_default();
        Ok(Self { identity, started: clock::Clock::real().wall().to_string(), figures, headers })
    }

    /// The subjects that ask all services, those of this name, and this instance.
    fn discovery_subjects(&self, verb: ServiceVerb) -> Result<[String; 3], CommandError> {
        let name = Some(self.identity.name.as_str());
        let id = Some(self.identity.id.as_str());
        let all = ServiceSelection::default().subject(verb)?;
        let named = ServiceSelection { name, id: None }.subject(verb)?;
        Ok([all, named, ServiceSelection { name, id }.subject(verb)?])
    }

    /// Sends a request back with its headers and those asked for.
    async fn echo(&mut self, request: &Message, connection: &Connection, invocation: &Invocation) {
        let start = Instant::now();
        let mut headers = self.headers.clone();
        for (name, value) in request.headers.iter().flat_map(HeaderMap::fields) {
            headers.append(&name, value);
        }
        if let Some(reply) = &request.reply {
            respond(connection, reply, Some(headers), request.payload.clone(), invocation).await;
        }
        let figures = &mut self.figures;
        figures.num_requests += 1;
        figures.processing_time += u64::try_from(start.elapsed().as_nanos()).unwrap_or(u64::MAX);
        figures.average_processing_time = figures.processing_time / figures.num_requests;
    }

    /// Returns the answer to a question about the service.
    fn description(&self, verb: ServiceVerb) -> Result<Bytes, CommandError> {
        let answer_type = verb.answer_type().to_owned();
        let identity = self.identity.clone();
        match verb {
            ServiceVerb::Ping => json(&ServicePing { answer_type, identity }),
            ServiceVerb::Info => json(&ServiceInfo {
                answer_type,
                identity,
                description: "Sends requests back".to_owned(),
                endpoints: vec![self.endpoint()],
            }),
            ServiceVerb::Stats => json(&ServiceStats {
                answer_type,
                identity,
                started: self.started.clone(),
                endpoints: vec![self.figures.clone()],
            }),
        }
    }

    fn endpoint(&self) -> ServiceEndpoint {
        let EndpointStats { name, subject, queue_group, .. } = self.figures.clone();
        ServiceEndpoint { name, subject, queue_group, metadata: BTreeMap::new() }
    }
}

fn json(answer: &impl Serialize) -> Result<Bytes, CommandError> {
    Ok(serde_json::to_vec(answer).map_err(std::io::Error::other)?.into())
}
