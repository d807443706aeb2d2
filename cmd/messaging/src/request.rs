//! `nats-rs req`: sends requests and prints the answers.

use std::time::{Duration, Instant};

use bytes::Bytes;
use client::{Connection, HeaderMap, Message, StatusCode};
use cmd_base::argument::{self, Header};
use cmd_base::error::{CommandError, CommandErrorKind};
use cmd_base::invocation::Invocation;
use cmd_base::message::{MessageRecord, body_lines, header_lines};
use cmd_base::payload::PayloadArgs;
use cmd_base::template::{Template, TemplateInput, TemplateSource};
use cmd_base::translate;
use futures_util::StreamExt;
use serde::Serialize;

/// Longest time between two answers unless --reply-timeout says otherwise.
const REPLY_TIMEOUT_DEFAULT: Duration = Duration::from_millis(300);

/// Arguments of the command.
#[derive(Debug, clap::Args)]
pub struct Args {
    /// Subject of the request; can contain template functions
    subject: String,
    #[command(flatten)]
    payload: PayloadArgs,
    /// Print only the bodies of the replies
    #[arg(short, long)]
    raw: bool,
    /// Header to add; can be repeated; its value can contain template functions
    #[arg(short = 'H', long = "header", value_name = "NAME:VALUE", value_parser = argument::header)]
    headers: Vec<Header>,
    /// Number of times to send each request
    #[arg(long, default_value_t = 1, value_parser = clap::value_parser!(u64).range(1..))]
    count: u64,
    /// Number of replies to wait for; 0: all that arrive within --timeout
    #[arg(long, default_value_t = 1)]
    replies: u64,
    /// Maximum time between two replies, and until the first one if longer than --timeout [default: 300ms]
    #[arg(long, value_name = "DURATION", value_parser = argument::duration)]
    reply_timeout: Option<Duration>,
    /// Receive replies until an empty one arrives
    #[arg(long)]
    wait_for_empty: bool,
    /// Time between two requests
    #[arg(long, value_name = "DURATION", value_parser = argument::duration, default_value = "0")]
    sleep: Duration,
    /// Program that receives each body on standard input and whose output is printed instead; {{Subject}} is
    /// replaced
    #[arg(long, value_name = "COMMAND", value_parser = translate::split_words_value)]
    pub(crate) translate: Option<translate::Words>,
    /// Accepted for compatibility: requests always wait
    #[arg(short, long, hide = true)]
    wait: bool,
    /// Whether an answer that tells of an error of the service fails the command.
    #[arg(skip)]
    is_to_service: bool,
}

impl Args {
    /// Plain requests to an endpoint of a service that another command has found.
    pub(crate) fn to_service(
        subject: String,
        payload: PayloadArgs,
        headers: Vec<Header>,
        count: u64,
        raw: bool,
    ) -> Self {
        Self {
            subject,
            payload,
            raw,
            headers,
            count,
            replies: 1,
            reply_timeout: None,
            wait_for_empty: false,
            sleep: Duration::ZERO,
            translate: None,
            wait: false,
            is_to_service: true,
        }
    }
}

/// An answer for programs.
#[derive(Debug, Serialize)]
struct Answer {
    /// Counts the requests of this run from 1.
    request: u64,
    /// Time from the request to this answer.
    rtt_ns: u64,
    #[serde(flatten)]
    message: MessageRecord,
}

/// Sends all requests; one without any answer fails the command, under our own name.
pub async fn run(args: &Args, invocation: &mut Invocation) -> Result<(), CommandError> {
    let subject = args.payload.template(&args.subject)?;
    let header = |header: &Header| Ok((header.name.clone(), cmd_base::payload::template(&header.value)?));
    let templates = args.headers.iter().map(header).collect::<Result<Vec<_>, CommandError>>()?;
    let mut bodies = args.payload.bodies()?;
    let connection = invocation.connect().await?;
    let mut source = TemplateSource::system();
    let max = connection.payload_max().await;
    invocation.output.expect_records();
    let mut number = 0;
    while let Some(body) = bodies.next(max).await? {
        for count in 1..=args.count {
            if number > 0 && !args.sleep.is_zero() {
                tokio::time::sleep(args.sleep).await;
            }
            number += 1;
            let input = TemplateInput { count, ..TemplateInput::default() };
            let subject = subject.render(input, &mut source);
            argument::literal_subject(&subject)?;
            let request = Request {
                number,
                subject,
                headers: headers(&templates, input, &mut source)?,
                payload: body.render(input, &mut source),
            };
            ask(args, request, &connection, invocation).await?;
        }
    }
    Ok(())
}

struct Request {
    number: u64,
    subject: String,
    headers: Option<HeaderMap>,
    payload: Bytes,
}

fn headers(
    templates: &[(String, Template)],
    input: TemplateInput<'_>,
    source: &mut TemplateSource,
) -> Result<Option<HeaderMap>, CommandError> {
    let mut headers = Vec::new();
    for (name, value) in templates {
        headers.push(Header { name: name.clone(), value: value.render(input, source) });
    }
    argument::header_map(&headers).map_err(CommandError::usage)
}

/// Sends one request and prints its answers as they come.
async fn ask(
    args: &Args,
    request: Request,
    connection: &Connection,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let Request { number, subject, headers, payload } = request;
    let is_chatty = !args.raw && invocation.output.is_table();
    if is_chatty {
        invocation.remark(&format!("Sending request on {subject:?}"));
    }
    let inbox = connection.new_inbox();
    let mut answers = connection.subscribe(&inbox, None).await?;
    let start = Instant::now();
    connection.publish(&subject, Some(&inbox), headers, payload).await?;
    // Who allows more time between responses expects the first one to have it, too.
    let patience = connection.timeout().max(args.reply_timeout.unwrap_or_default());
    let mut wait = patience;
    let mut received = 0_u64;
    let is_open_end = args.wait_for_empty || args.replies == 0;
    while is_open_end || received < args.replies {
        let answering = tokio::time::timeout(wait, answers.next());
        let Ok(answer) = connection.unless_denied(&subject, answering).await? else { break };
        let answer = answer.ok_or(client::Error::ConnectionLost)?;
        connection.show_answer(&answer);
        if answer.status == Some(StatusCode::NO_RESPONDERS) {
            return Err(CommandError::from(client::Error::NoResponders { subject }).of_ours());
        }
        received += 1;
        let rtt = start.elapsed();
        let is_last = args.wait_for_empty && answer.payload.is_empty();
        print(args, number, rtt, &answer, invocation).await?;
        if args.is_to_service {
            refusal_of_service(&answer)?;
        }
        if is_last {
            return Ok(());
        }
        wait = match args.replies {
            0 if !args.wait_for_empty => patience.saturating_sub(start.elapsed()),
            _ => {
                start.elapsed() / u32::try_from(received).unwrap_or(u32::MAX)
                    + args.reply_timeout.unwrap_or(REPLY_TIMEOUT_DEFAULT)
            }
        };
    }
    connection.denied(&subject)?;
    if received == 0 {
        return Err(CommandError::from(client::Error::RequestTimeout { subject, timeout: patience }).of_ours());
    }
    if received < args.replies {
        let message = format!("received {received} of {} replies", args.replies);
        return Err(CommandError::message(CommandErrorKind::Timeout, message)
            .hint("--reply-timeout allows more time between replies")
            .of_ours());
    }
    Ok(())
}

/// Fails with what a service says in the headers of its answer when it could not do what was asked.
fn refusal_of_service(answer: &Message) -> Result<(), CommandError> {
    let header = |name: &str| answer.headers.as_ref()?.get(name);
    let Some(text) = header("Nats-Service-Error") else { return Ok(()) };
    let code = header("Nats-Service-Error-Code").map(|code| format!(" ({code})")).unwrap_or_default();
    Err(CommandError::message(CommandErrorKind::Failed, format!("the service responded with an error: {text}{code}")))
}

async fn print(
    args: &Args,
    request: u64,
    rtt: Duration,
    answer: &Message,
    invocation: &mut Invocation,
) -> Result<(), CommandError> {
    let body = match &args.translate {
        Some(words) => translate::translate(&words.0, &answer.subject, &answer.payload)
            .await
            .map_err(|error| CommandError::message(CommandErrorKind::Failed, error))?,
        None => answer.payload.to_vec(),
    };
    let style = invocation.output.style();
    if args.raw {
        invocation.output.bytes(&body)?;
        invocation.output.bytes(b"\n")?;
    } else if invocation.output.is_table() {
        let headers = header_lines(answer, style);
        invocation.remark_lines(format!("Received with rtt {}\n{headers}", clock::format_duration(rtt)).trim_end());
        invocation.output.text(&body_lines(&body, style))?;
    } else {
        let translated = Message { payload: body.into(), ..answer.clone() };
        let rtt_ns = u64::try_from(rtt.as_nanos()).unwrap_or(u64::MAX);
        let record = Answer { request, rtt_ns, message: MessageRecord::of(&translated, None) };
        invocation.output.record(&record, |_| String::new())?;
    }
    Ok(invocation.output.flush()?)
}
