//! Bodies of messages: the argument, or standard input as a whole or line by line.

use std::io::IsTerminal;

use bytes::Bytes;
use clap::ValueEnum;
use tokio::io::AsyncReadExt;

use crate::error::{CommandError, CommandErrorKind};
use crate::input_lines::Lines;
use crate::template::{Template, TemplateInput, TemplateSource};

/// Each read of standard input goes through another thread. This is the capacity of a pipe.
const STDIN_BUFFER_LEN: usize = 64 * 1024;

/// When a message is made of what was read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum SendOn {
    /// One message at the end of the input
    #[default]
    Eof,
    /// One message per line
    Newline,
}

/// Flags of commands that send messages.
#[derive(Debug, clap::Args)]
pub struct PayloadArgs {
    /// Message body; read from standard input if omitted
    body: Option<String>,
    /// Read standard input even if a body is given
    #[arg(long)]
    force_stdin: bool,
    /// How to split standard input into messages
    #[arg(long, value_enum, default_value_t)]
    send_on: SendOn,
    /// Send '{{' and '}}' in body and subject unchanged
    #[arg(long)]
    no_templates: bool,
    /// Accepted for compatibility: templates are enabled unless --no-templates is given
    #[arg(long, hide = true, num_args = 0..=1, default_missing_value = "true")]
    templates: Option<bool>,
}

/// One body, before its templates are filled in.
pub enum Body {
    /// A text with functions.
    Template(Template),
    Bytes(Bytes),
}

/// The sequence of bodies to send.
pub enum Bodies {
    /// The one given as argument.
    Argument(Option<Body>),
    /// All of standard input, as one.
    Whole { has_templates: bool, is_over: bool },
    /// Each line of standard input.
    Lines { lines: Lines, has_templates: bool },
}

impl PayloadArgs {
    /// Whether functions between double braces are replaced.
    pub fn has_templates(&self) -> bool {
        !self.no_templates && self.templates != Some(false)
    }

    /// Where the bodies come from.
    pub fn bodies(&self) -> Result<Bodies, CommandError> {
        let typed = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
        let has_templates = self.has_templates();
        match &self.body {
            Some(body) if !self.force_stdin => Ok(Bodies::Argument(Some(body_of(body.clone().into(), has_templates)?))),
            None if !self.force_stdin && std::io::stdin().is_terminal() && !typed => {
                Ok(Bodies::Argument(Some(Body::Bytes(Bytes::new()))))
            }
            Some(_) | None => Ok(match self.send_on {
                SendOn::Eof => Bodies::Whole { has_templates, is_over: false },
                SendOn::Newline => Bodies::Lines { lines: Lines::open(None)?, has_templates },
            }),
        }
    }

    /// A text that is a template unless templates are off.
    pub fn template(&self, text: &str) -> Result<Template, CommandError> {
        if self.has_templates() { template(text) } else { Ok(Template::literal(text)) }
    }
}

impl Bodies {
    /// Whether bodies come from standard input.
    pub fn is_stdin(&self) -> bool {
        !matches!(self, Self::Argument(_))
    }

    /// The next body; at most `max` bytes long.
    pub async fn next(&mut self, max: usize) -> Result<Option<Body>, CommandError> {
        match self {
            Self::Argument(body) => Ok(body.take()),
            Self::Whole { is_over: true, .. } => Ok(None),
            Self::Whole { has_templates, is_over } => {
                *is_over = true;
                let mut content = Vec::with_capacity(STDIN_BUFFER_LEN);
                tokio::io::stdin().take(limit(max)).read_to_end(&mut content).await?;
                check_size(content.len(), max)?;
                Ok(Some(body_of(content.into(), *has_templates)?))
            }
            Self::Lines { lines, has_templates } => {
                let Some(mut line) = lines.next_within(limit(max).saturating_add(1)).await? else { return Ok(None) };
                let len = line.strip_suffix(b"\r\n").or(line.strip_suffix(b"\n")).map_or(line.len(), <[u8]>::len);
                line.truncate(len);
                check_size(len, max)?;
                Ok(Some(body_of(line, *has_templates)?))
            }
        }
    }
}

impl Body {
    /// The bytes of one message.
    pub fn render(&self, input: TemplateInput<'_>, source: &mut TemplateSource) -> Bytes {
        match self {
            Self::Template(template) => Bytes::from(template.render(input, source)),
            Self::Bytes(bytes) => bytes.clone(),
        }
    }
}

/// Reads a template, with a hint for those who meant no template.
pub fn template(text: &str) -> Result<Template, CommandError> {
    Template::parse(text).map_err(|error| {
        CommandError::usage(error)
            .hint("functions: Count, TimeStamp, Unix, UnixNano, Time, ID, Random MIN MAX; --no-templates sends braces unchanged")
    })
}

/// Text is a template, other bytes are not.
fn body_of(content: Bytes, has_templates: bool) -> Result<Body, CommandError> {
    if has_templates
        && memchr::memchr_iter(b'{', &content).any(|place| content.get(place + 1) == Some(&b'{'))
        && let Ok(text) = str::from_utf8(&content)
    {
        return Ok(Body::Template(template(text)?));
    }
    Ok(Body::Bytes(content))
}

/// One byte more than allowed is read, which is how too much is noticed.
fn limit(max: usize) -> u64 {
    u64::try_from(max).unwrap_or(u64::MAX).saturating_add(1)
}

fn check_size(size: usize, max: usize) -> Result<(), CommandError> {
    if size > max {
        let message = format!("the message is larger than the server's limit of {max} bytes");
        return Err(CommandError::message(CommandErrorKind::Failed, message));
    }
    Ok(())
}
