//! Failures that further requests can explain, such as a mistyped name.

/// What the program looks up before it reports a failure. Commands only note it, since many failures are handled or repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Lookup {
    /// A stream or consumer is missing. Servers do not name it, so it is searched for on the command line.
    StreamOrConsumer,
    /// A key-value bucket or an object store.
    Bucket(String),
    Key {
        bucket: String,
        key: String,
    },
    Object {
        bucket: String,
        object: String,
    },
    Context(String),
    Server(String),
    /// This account is missing, or lacks what was asked for.
    Account(String),
    /// The service on the command line does not respond.
    Service,
    /// Too few servers can take the replicas of a stream.
    Placement,
    /// The user's account has no JetStream.
    NoJetStream,
}

/// Returns a hint that proposes the name that was probably [meant].
pub fn did_you_mean<T: AsRef<str>>(wrong: &str, known: &[T]) -> Option<String> {
    meant(wrong, known).map(|name| format!("did you mean {name:?}?"))
}

/// Returns the known name that differs from a wrong one by a slip, or else the shortest that contains it.
pub fn meant<'a, T: AsRef<str>>(wrong: &str, known: &'a [T]) -> Option<&'a str> {
    const PART_LEN_MIN: usize = 3;
    let names = || known.iter().map(AsRef::as_ref);
    // Such as a server that is offline: the name is not the mistake.
    if names().any(|name| name == wrong) {
        return None;
    }
    let part = wrong.to_lowercase();
    let longer = names().filter(|name| part.len() >= PART_LEN_MIN && name.to_lowercase().contains(&part));
    human_input::nearest(names(), wrong).or_else(|| longer.min_by_key(|name| name.len()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_slip_or_a_part_leads_to_a_name() {
        let meant = |wrong| did_you_mean(wrong, &["n1", "n2", "billing-eu-west", "billing-eu"]);
        assert_eq!(meant("biling-eu").as_deref(), Some("did you mean \"billing-eu\"?"));
        assert_eq!(meant("BILL"), meant("biling-eu"));
        assert_eq!([meant("n1"), meant("shipping"), meant("l")], [None, None, None]);
    }
}
