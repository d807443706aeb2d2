//! Changes and previews: what the user is asked, what is requested, and what came of it.
//!
//! A change keeps the target that was selected when its key was pressed, however the list changes until it is confirmed.

use std::time::Duration;

use clock::Timestamp;
use crossterm::event::{KeyCode, KeyModifiers};

use super::assets::StreamId;
use super::prompt::{Prompt, PromptEvent, PromptKind};
use crate::input::Key;

/// The number of messages in a preview.
pub(crate) const PREVIEW_MESSAGES: u16 = 8;
/// The length of a pause unless the user types another.
pub(crate) const PAUSE_DEFAULT: Duration = Duration::from_secs(3_600);
const PAUSE_MAX: Duration = Duration::from_secs(3_650 * 86_400);

/// A stream, a consumer or the meta group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Target {
    pub(crate) domain: String,
    pub(crate) stream: StreamId,
    pub(crate) consumer: Option<String>,
    pub(crate) instance: Instance,
}

/// What tells a target from another one with the same names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Instance {
    /// When its stream was created.
    Created(Option<Timestamp>),
    /// The name of its Raft group.
    Group(String),
    Meta,
}

impl Target {
    pub(crate) fn title(&self) -> String {
        let StreamId { account, name, .. } = &self.stream;
        let stream = if account.is_empty() { name.clone() } else { format!("{account} > {name}") };
        match &self.consumer {
            _ if self.instance == Instance::Meta => format!("the meta group {}", self.domain).trim_end().to_owned(),
            Some(consumer) => format!("consumer {stream} > {consumer}"),
            None => format!("stream {stream}"),
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Pause(Duration),
    Resume,
    StepDown,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Request {
    Change(Target, Change),
    Preview(Target),
}

#[derive(Debug)]
pub(crate) enum Response {
    /// A sentence about the success or the failure.
    Changed(Result<String, String>),
    Preview(Target, Result<Vec<PreviewMessage>, String>),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PreviewMessage {
    pub(crate) seq: u64,
    pub(crate) time: Timestamp,
    pub(crate) subject: String,
    pub(crate) bytes: u64,
    /// The start of the payload.
    pub(crate) text: String,
}

#[derive(Clone, Debug)]
pub(crate) struct Preview {
    pub(crate) target: Target,
    /// `None` until the response arrives.
    pub(crate) messages: Option<Result<Vec<PreviewMessage>, String>>,
    is_requested: bool,
}

/// The steps of a change, in order. Only a pause has the first.
#[derive(Clone, Debug)]
pub(crate) enum Dialog {
    AsksDuration(Target, Prompt),
    AsksConfirmation(Target, Change),
    Confirmed(Target, Change),
    Requested,
    /// Shown until the next key.
    Ended(Result<String, String>),
}

#[derive(Clone, Debug)]
pub(crate) struct Steering {
    is_read_only: bool,
    dialog: Option<Dialog>,
    preview: Option<Preview>,
    /// Whether a request waits for its response.
    is_busy: bool,
}

impl Steering {
    pub(crate) const fn new(is_read_only: bool) -> Self {
        Self { is_read_only, dialog: None, preview: None, is_busy: false }
    }

    pub(crate) const fn is_read_only(&self) -> bool {
        self.is_read_only
    }

    pub(crate) const fn dialog(&self) -> Option<&Dialog> {
        self.dialog.as_ref()
    }

    pub(crate) const fn preview(&self) -> Option<&Preview> {
        self.preview.as_ref()
    }

    /// Asks the user about a change of the selected row, unless another change is in progress.
    pub(crate) fn propose(&mut self, target: Option<Target>, change: Change) {
        let dialog = match (target.filter(|it| it.consumer.is_some() || change == Change::StepDown), change) {
            _ if self.is_read_only => return self.refuse("top was started with --read-only"),
            (None, Change::StepDown) => return self.refuse("select a stream, a consumer or a Raft group (3, 4, 6)"),
            (None, _) => return self.refuse("select a consumer (4)"),
            (Some(target), Change::Pause(_)) => {
                Dialog::AsksDuration(target, Prompt::new(PromptKind::Pause, String::new()))
            }
            (Some(target), _) => Dialog::AsksConfirmation(target, change),
        };
        self.dialog.get_or_insert(dialog);
    }

    /// Shows why a key has no effect.
    pub(crate) fn refuse(&mut self, reason: &str) {
        self.dialog.get_or_insert(Dialog::Ended(Err(reason.to_owned())));
    }

    /// Returns whether the key was the answer to a question.
    pub(crate) fn handle_key(&mut self, key: Key) -> bool {
        let is_answer = matches!(self.dialog, Some(Dialog::AsksDuration(..) | Dialog::AsksConfirmation(..)));
        self.dialog = match self.dialog.take() {
            Some(Dialog::AsksDuration(target, mut prompt)) => match prompt.handle_key(key) {
                PromptEvent::Cancelled => None,
                PromptEvent::Edited | PromptEvent::Ignored => Some(Dialog::AsksDuration(target, prompt)),
                PromptEvent::Submitted => Some(match pause_length(prompt.text.trim()) {
                    Some(span) => Dialog::AsksConfirmation(target, Change::Pause(span)),
                    None => {
                        prompt.error = Some("type a duration from 1s to 3650d, such as 10m".to_owned());
                        Dialog::AsksDuration(target, prompt)
                    }
                }),
            },
            Some(Dialog::AsksConfirmation(target, change)) => {
                let is_yes =
                    matches!(key.code, KeyCode::Char('y' | 'Y')) && KeyModifiers::SHIFT.contains(key.modifiers);
                is_yes.then_some(Dialog::Confirmed(target, change))
            }
            waiting @ Some(Dialog::Confirmed(..) | Dialog::Requested) => waiting,
            Some(Dialog::Ended(_)) | None => None,
        };
        is_answer
    }

    /// Previews the messages of a target, unless they are shown already; `None` ends the preview.
    pub(crate) fn show(&mut self, target: Option<Target>) {
        if self.preview.as_ref().map(|preview| &preview.target) != target.as_ref() {
            self.preview = target.map(|target| Preview { target, messages: None, is_requested: false });
        }
    }

    /// Returns the next request, once the one before has its response.
    pub(crate) fn poll_request(&mut self) -> Option<Request> {
        if self.is_busy {
            return None;
        }
        let request = if let Some(Dialog::Confirmed(target, change)) = self.dialog.clone() {
            self.dialog = Some(Dialog::Requested);
            Request::Change(target, change)
        } else {
            let preview = self.preview.as_mut().filter(|preview| !preview.is_requested)?;
            preview.is_requested = true;
            Request::Preview(preview.target.clone())
        };
        self.is_busy = true;
        Some(request)
    }

    pub(crate) fn handle_response(&mut self, response: Response) {
        self.is_busy = false;
        match response {
            Response::Changed(outcome) => self.dialog = Some(Dialog::Ended(outcome)),
            Response::Preview(target, messages) => {
                if let Some(preview) = self.preview.as_mut().filter(|preview| preview.target == target) {
                    preview.messages = Some(messages);
                }
            }
        }
    }
}

fn pause_length(text: &str) -> Option<Duration> {
    let span = if text.is_empty() { PAUSE_DEFAULT } else { human_input::duration(text).ok()? };
    (Duration::from_secs(1)..=PAUSE_MAX).contains(&span).then_some(span)
}
