//! Network addresses in URLs.

/// Splits `host`, `host:port`, `[v6]` or `[v6]:port`. The host is returned without brackets, and is not checked.
///
/// Source: RFC 3986, section 3.2. The port consists of digits, and an empty one counts as absent.
pub fn host_and_port(address: &str) -> Option<(&str, Option<u16>)> {
    let (host, port) = match address.strip_prefix('[') {
        Some(rest) => match rest.split_once(']')? {
            (host, "") => (host, ""),
            (host, after) => (host, after.strip_prefix(':')?),
        },
        None => address.split_once(':').unwrap_or((address, "")),
    };
    if port.is_empty() {
        return Some((host, None));
    }
    if !port.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    Some((host, Some(port.parse().ok()?)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ports_are_optional_and_follow_the_brackets() {
        assert_eq!(host_and_port("a:1"), Some(("a", Some(1))));
        assert_eq!(host_and_port("a:"), Some(("a", None)));
        assert_eq!(host_and_port("[::1]"), Some(("::1", None)));
        assert_eq!(host_and_port("[::1]:1"), Some(("::1", Some(1))));
        for bad in ["::1", "[::1", "[::1]1", "a:+1", "a:65536"] {
            assert_eq!(host_and_port(bad), None, "{bad}");
        }
    }
}
