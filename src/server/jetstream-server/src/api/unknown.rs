//! Requests that nobody answers for: subjects that no request has, and streams and consumers that aren't there.

use jetstream_api::ErrorCode;
use jetstream_api::api_subjects::{API_PREFIX, request_subjects};
use server_core::{InternalMessage, OtherReceivers};

use super::answer::{Answer, Noted, header_line};

/// The answer to a subject that no request has, with the nearest one that a request has; none if others have received the
/// request, too. nats-server leaves such requests without an answer. Acknowledgements that no stream takes come here as well.
pub(super) fn answer(message: &InternalMessage) -> Option<Answer> {
    let subject = message.subject.as_str();
    if !subject.starts_with(API_PREFIX) {
        return no_responders(message);
    }
    if message.others != OtherReceivers::None {
        return None;
    }
    let refusal = ErrorCode::UnknownApiSubject.error_with(&[("subject", &subject), ("nearest", &nearest(subject))]);
    let refusal = Answer::system_refusal(refusal);
    Some(refusal.noted(Noted::Silently))
}

/// The answer to a request that only the stream or consumer itself would answer: as if nobody listened. None if others have
/// received the request.
pub(super) fn no_responders(message: &InternalMessage) -> Option<Answer> {
    (message.others == OtherReceivers::None).then(|| Answer::bare(no_responders_headers(&message.subject)))
}

pub(super) fn no_responders_headers(subject: &str) -> Vec<u8> {
    let mut headers = header_line("Nats-Subject", subject);
    headers.splice(.."NATS/1.0".len(), *b"NATS/1.0 503");
    headers
}

/// The form of request that is most like a subject.
fn nearest(subject: &str) -> String {
    let tokens: Vec<&str> = subject.split('.').collect();
    let forms = request_subjects().into_iter().filter(|form| form.starts_with(API_PREFIX));
    forms.min_by_key(|form| distance(&tokens, &form.split('.').collect::<Vec<_>>())).unwrap_or_default()
}

/// How many letters and tokens two subjects differ in; `*` stands for any token and costs nothing.
fn distance(tokens: &[&str], form: &[&str]) -> usize {
    let differing: usize = tokens.iter().zip(form).map(|(token, other)| token_distance(token, other)).sum();
    differing + 2 * tokens.len().abs_diff(form.len())
}

fn token_distance(token: &str, other: &str) -> usize {
    if other == "*" || other == ">" {
        return 0;
    }
    strsim::levenshtein(&token.chars().take(TOKEN_LETTERS_MAX).collect::<String>(), other)
}

/// Letters of a token that are looked at; no verb is longer.
const TOKEN_LETTERS_MAX: usize = 32;

#[cfg(test)]
mod tests {
    use super::nearest;

    #[test]
    fn the_nearest_request_is_found() {
        assert_eq!(nearest("$JS.API.STREAM.INF.ORDERS"), "$JS.API.STREAM.INFO.*");
        assert_eq!(nearest("$JS.API.INFOS"), "$JS.API.INFO");
        assert_eq!(nearest("$JS.API.CONSUMER.MSG.NXT.ORDERS.C"), "$JS.API.CONSUMER.MSG.NEXT.*.*");
        assert_eq!(nearest("$JS.API.STREAM.INFO"), "$JS.API.STREAM.INFO.*");
    }
}
