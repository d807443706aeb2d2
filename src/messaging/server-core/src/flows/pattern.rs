//! The pattern of a subject: the subject with `*` in place of its IDs, and `>` in place of an end that says nothing about the flow.

use monitor_api::{is_inbox, is_variable};
use subject::subject::tokens;

/// What follows so many tokens, or the token that passes so many bytes, becomes `>`.
pub(super) const TOKENS_MAX: usize = 12;
const BYTES_MAX: usize = 100;

/// Appends the pattern of a subject to `pattern`, which is empty. The pattern is a valid filter, even if the subject is not valid.
pub(super) fn write_pattern(subject: &[u8], pattern: &mut Vec<u8>) {
    let family_tokens = family_tokens(subject);
    for (place, token) in tokens(subject).enumerate() {
        if place > 0 {
            pattern.push(b'.');
        }
        if place == family_tokens.unwrap_or(TOKENS_MAX) || pattern.len() > BYTES_MAX {
            pattern.push(b'>');
            return;
        }
        // The name of a bucket may look like an ID.
        let is_name = family_tokens.is_some() && (2..=BYTES_MAX).contains(&token.len());
        if is_name || !is_variable(token) {
            pattern.extend_from_slice(token);
        } else {
            pattern.push(b'*');
        }
    }
}

/// Returns how many tokens are kept of an inbox, an acknowledgement, a request to an API or a key of a bucket.
fn family_tokens(subject: &[u8]) -> Option<usize> {
    const WITH_NAME: [&[u8]; 4] = [b"$JS.", b"$KV.", b"$O.", b"$SYS."];
    if is_inbox(subject) {
        return Some(1);
    }
    WITH_NAME.iter().any(|prefix| subject.starts_with(prefix)).then_some(2)
}
