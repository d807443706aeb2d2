//! What the key of a consumer with order by key says about its subjects. [`OrderBy::key_of`] has the forms of a key.

use jetstream_api::switches::OrderBy;
use store::Filter;

fn tokens(text: &[u8]) -> impl Iterator<Item = &[u8]> {
    text.split(|byte| *byte == b'.')
}

/// Returns the subject, if the key is a whole one.
fn whole_subject<'a>(by: &OrderBy, key: &'a [u8]) -> Option<&'a [u8]> {
    match by {
        OrderBy::Subject => Some(key),
        OrderBy::Tokens(positions) => key.get(positions.len()..).filter(|_| tokens(key).count() > positions.len()),
    }
}

/// Returns the key as people write it.
pub(super) fn shown(by: &OrderBy, key: &[u8]) -> String {
    String::from_utf8_lossy(whole_subject(by, key).unwrap_or(key)).into_owned()
}

/// Returns filters for the subjects of a key that one of the consumer's `filters` matches; none if there are no such subjects. They
/// may match others too, because a stored token can look like a wildcard.
pub(super) fn filters_of(by: &OrderBy, key: &[u8], filters: &[Filter]) -> Vec<Filter> {
    fn plain(token: &[u8]) -> &[u8] {
        if token == b">" { b"*" } else { token }
    }
    let patterns: Vec<Vec<&[u8]>> = match (by, whole_subject(by, key)) {
        (OrderBy::Tokens(positions), None) => {
            let mut pattern: Vec<&[u8]> = Vec::new();
            for (position, token) in positions.iter().zip(tokens(key)) {
                pattern.resize(usize::from(*position).saturating_sub(1), b"*");
                pattern.push(plain(token));
            }
            vec![[&pattern[..], &[b">"]].concat(), pattern]
        }
        (_, subject) => vec![tokens(subject.unwrap_or(key)).map(plain).collect()],
    };
    let own = filters.iter().map(Filter::as_ref).chain(filters.is_empty().then_some(&b">"[..]));
    let common =
        own.flat_map(|own| patterns.iter().filter_map(move |it| intersect(it, &tokens(own).collect::<Vec<_>>())));
    common.map(|pattern| Filter::new(&pattern)).collect()
}

/// Returns the pattern of the subjects that match both.
fn intersect(mut one: &[&[u8]], mut other: &[&[u8]]) -> Option<Vec<u8>> {
    let mut common: Vec<Vec<u8>> = Vec::new();
    loop {
        let token = match (one, other) {
            ([], []) => break,
            ([], _) | (_, []) => return None,
            ([b">"], _) | (_, [b">"]) => {
                common.push(if matches!(one, [b">"]) { other.join(&b'.') } else { one.join(&b'.') });
                break;
            }
            ([b"*", ..], [token, ..]) => token.to_vec(),
            ([token, ..], [second, ..]) if token == second || *second == b"*" => token.to_vec(),
            _ => return None,
        };
        common.push(token);
        one = &one[1..];
        other = &other[1..];
    }
    Some(common.join(&b'.'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_search_for_a_key_skips_what_the_consumer_leaves_out() {
        let of = |by: &OrderBy, key: &str, own: &[&str]| {
            let own: Vec<_> = own.iter().map(|filter| Filter::new(filter.as_bytes())).collect();
            let found = filters_of(by, key.as_bytes(), &own);
            found.iter().map(|filter| String::from_utf8_lossy(filter.as_ref()).into_owned()).collect::<Vec<_>>()
        };
        let second = OrderBy::Tokens(vec![2]);
        assert_eq!(of(&second, "a", &["s.*.paid", "t.b.*"]), ["s.a.paid"]);
        assert_eq!(of(&second, "a", &["s.>"]), ["s.a.>", "s.a"]);
        assert_eq!(of(&OrderBy::Subject, "s.a", &["*.a"]), ["s.a"]);
        assert!(of(&OrderBy::Subject, "s.a", &["s.a.>", "s.b"]).is_empty());
    }

    #[test]
    fn the_filters_of_a_key_match_its_subjects() {
        let cases: [(&[u8], &str, &str, &str); 8] = [
            (&[], "a.b", "a.b", "a.b"),
            (&[], "a.>.c", "a.>.c", "a.>.c"),
            (&[2], "a.b.c", "b", "b"),
            (&[2], "a.b", "b", "b"),
            (&[2], "b", ".b", "b"),
            (&[1, 3], "a.b.c.d", "a.c", "a.c"),
            (&[1, 3], "a.c", "..a.c", "a.c"),
            (&[1, 3], ">.b.*", ">.*", ">.*"),
        ];
        for (positions, subject, stored, text) in cases {
            let by = if positions.is_empty() { OrderBy::Subject } else { OrderBy::Tokens(positions.to_vec()) };
            let key = by.key_of(subject.as_bytes());
            assert_eq!((&*key, shown(&by, &key).as_str()), (stored.as_bytes(), text));
            assert!(filters_of(&by, &key, &[]).iter().any(|filter| filter.matches(subject.as_bytes())), "{subject}");
        }
    }
}
