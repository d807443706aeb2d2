//! The subjects of roles, judged by the parsers that route requests and acknowledgements.

use account::{
    PeerRules, PermissionError, Permissions, PermissionsConfig, Role, RoleProblem, SubjectPermission, SubjectRule,
};
use jetstream_api::api_subjects::{AckSubject, ApiRequest, StreamVerb, parse_flow_control, request_subjects};
use support::Random;

fn permission(allow: &[&str], deny: &[&str]) -> Option<SubjectPermission> {
    let rules = |texts: &[&str]| texts.iter().map(|it| SubjectRule { subject: (*it).into(), queue: None }).collect();
    Some(SubjectPermission { allow: Some(rules(allow)), deny: rules(deny) })
}

fn publishing(allow: &[&str], deny: &[&str]) -> Result<Permissions, PermissionError> {
    Permissions::compile(&PermissionsConfig { publish: permission(allow, deny), ..PermissionsConfig::default() })
}

/// Every subject by which a client can reach the stream and its consumer `C`.
pub fn subjects_of(stream: &str, domain: &str) -> Vec<String> {
    let named = |subject: String| subject.replacen('*', stream, 1).replace('*', "C").replace('>', "C.key");
    let requests = request_subjects().into_iter().filter(|it| it.contains('*') && !it.contains(".ACCOUNT."));
    let replies = ["", &format!("{domain}.hash.")]
        .map(|route| [format!("$JS.ACK.{route}{stream}.C.1.2.3.4.5"), format!("$JS.FC.{route}{stream}.C.id")]);
    requests
        .map(named)
        .chain(replies.into_iter().flatten())
        .chain([format!("$JS.SNAPSHOT.ACK.{stream}.id.1.2")])
        .collect()
}

/// The stream and the consumer that a server would act on.
fn target(subject: &str) -> Option<(&str, Option<&str>)> {
    if let Some(ack) = AckSubject::parse_answer(subject) {
        return Some((ack.stream, Some(ack.consumer)));
    }
    if let Some((stream, consumer)) = parse_flow_control(subject) {
        return Some((stream, Some(consumer)));
    }
    match ApiRequest::parse(subject)? {
        ApiRequest::Consumer(_, stream, consumer) => Some((stream, Some(consumer))),
        ApiRequest::ConsumerCreate(create) => Some((create.stream(), create.consumer())),
        ApiRequest::Stream(_, stream)
        | ApiRequest::ConsumerNames(stream)
        | ApiRequest::ConsumerList(stream)
        | ApiRequest::DirectGet(stream)
        | ApiRequest::DirectGetLast(stream, _) => Some((stream, None)),
        ApiRequest::AccountInfo | ApiRequest::StreamNames | ApiRequest::StreamList => None,
        ApiRequest::DeletedStreams
        | ApiRequest::System(_)
        | ApiRequest::AccountPurge(_)
        | ApiRequest::AccountStreamMove(..)
        | ApiRequest::AccountStreamCancelMove(..) => panic!("a role allows {subject}"),
    }
}

#[test]
fn no_subject_of_a_role_reaches_another_stream_or_consumer() {
    const NAMES: &[&str] = &["S", "C", "_", "hub", "hash", "1", "CREATE", "MSG", "GET", "PEER", "{S}", "{C}", "{B}"];
    let mut random = Random::new(1);
    let mut name = || *random.pick(NAMES).expect("a name");
    for round in 0..400 {
        let (first, second) = (name(), name());
        let bucket = first.trim_matches(['{', '}']);
        for (role, stream, consumer) in [
            (format!("consume.{first}.{second}"), first.to_owned(), Some(second)),
            (format!("consume.{first}.*"), first.to_owned(), None),
            (format!("read.{first}"), first.to_owned(), None),
            (format!("manage.{first}"), first.to_owned(), None),
            (format!("kv-write.{bucket}"), format!("KV_{bucket}"), None),
            (format!("object-write.{bucket}"), format!("OBJ_{bucket}"), None),
        ] {
            for pattern in Role::parse(&format!("$ROLE.{role}")).unwrap().unwrap().subjects() {
                let tokens = pattern.split('.').map(|token| match token {
                    "*" => name().to_owned(),
                    ">" => Vec::from_iter((0..=round % 10).map(|_| name())).join("."),
                    literal => literal.to_owned(),
                });
                let subject = Vec::from_iter(tokens).join(".");
                if let Some(reached) = target(&subject) {
                    assert_eq!(reached.0, stream, "{role} allows {subject}");
                    assert!(consumer.is_none() || reached.1.is_none() || reached.1 == consumer, "{role}: {subject}");
                }
            }
        }
    }
}

/// A new request must be added to `manage`, or to the exceptions here.
#[test]
fn manage_has_every_request_except_those_that_configure_a_stream() {
    let configuring = [StreamVerb::Create, StreamVerb::Update, StreamVerb::Restore, StreamVerb::Undelete];
    for role in ["$ROLE.manage.S", "$ROLE.manage.*"] {
        let mut denied = subjects_of("S", "_");
        let permissions = publishing(&[role], &[]).unwrap();
        denied.retain(|subject| !permissions.may_publish(subject.as_bytes()));
        assert_eq!(denied, configuring.map(|verb| format!("$JS.API.{}.S", verb.as_str())));
    }
}

#[test]
fn random_entries_are_plain_subjects_or_errors_or_restrict_the_user() {
    const STARTS: &[&str] = &["$ROLE", "$ROLE", "$ROLE", "$ROLE", "$role", "$ROLES", "*"];
    const KINDS: &[&str] = &["consume", "read", "manage", "kv-read", "kv-write", "object-write", "list", "", ">", "x"];
    let long = "n".repeat(256);
    let names = ["S", "S", "a-b", "é", "*", ">", "", "a b", "a\tb", "a*", "a/b", "a\\b", "\0", &long[1..], &long];
    let (mut random, mut roles) = (Random::new(2), 0);
    for _ in 0..5000 {
        let mut tokens = vec![*random.pick(STARTS).unwrap(), *random.pick(KINDS).unwrap()];
        tokens.extend((0..3).map(|_| *random.pick(&names).unwrap()));
        tokens.truncate(1 + random.below(5) as usize);
        let text = tokens.join(".");
        let is_meant = tokens[0].eq_ignore_ascii_case("$ROLE");
        match Role::parse(&text) {
            Ok(None) => assert!(!is_meant, "{text}"),
            Err(error) => assert_eq!(publishing(&["a", &text], &[]).unwrap_err(), error.into()),
            Ok(Some(_)) => {
                roles += 1;
                let is_name = |name: &&str| *name == "*" || jetstream_api::StreamName::new(name).is_ok();
                assert!(tokens[2..].iter().all(is_name), "{text}");
                let permissions = publishing(&[&text], &[]).unwrap();
                assert!(permissions.may_publish(b"$JS.API.INFO"), "{text}");
                for subject in ["a", "$JS.API.STREAM.CREATE.S", "$KV.other.key", &text] {
                    assert!(!permissions.may_publish(subject.as_bytes()), "{text} allows {subject}");
                }
                assert_eq!(Permissions::compile(permissions.config()).unwrap().config(), permissions.config());
            }
        }
        assert_eq!(matches!(publishing(&[], &[&text]), Err(PermissionError::Role(_))), is_meant, "{text}");
    }
    assert!(roles > 100, "{roles}");
}

#[test]
fn each_mistake_has_its_own_error() {
    for (text, problem) in [
        ("$ROLE", RoleProblem::Unknown),
        ("$role.list", RoleProblem::Unknown),
        ("$ROLE.kv_read.B", RoleProblem::Unknown),
        ("$ROLE.consume.S", RoleProblem::NeedsConsumer),
        ("$ROLE.read.S.C", RoleProblem::NeedsStream),
        ("$ROLE.kv-read.B.key", RoleProblem::NeedsBucket),
        ("$ROLE.list.S", RoleProblem::TakesNothing),
        ("$ROLE.read.>", RoleProblem::NameInvalid),
        ("$ROLE.kv-write.*", RoleProblem::BucketInvalid),
        ("$ROLE.object-read.", RoleProblem::BucketInvalid),
    ] {
        assert_eq!(Role::parse(text).unwrap_err().problem, problem, "{text}");
    }
}

#[test]
fn deny_rules_and_plain_subjects_apply_beside_roles() {
    let permissions = publishing(&["$ROLE.manage.*", "a"], &["$JS.API.STREAM.DELETE.*", "$JS.ACK.T.>"]).unwrap();
    let allows = |subject: &str| permissions.may_publish(subject.as_bytes());
    assert!(allows("a") && allows("$JS.API.STREAM.PURGE.S") && allows("$JS.ACK._.hash.S.C.1.2.3.4.5"));
    assert!(!allows("$JS.API.STREAM.DELETE.S") && !allows("$JS.ACK._.hash.T.C.1.2.3.4.5"));
}

#[test]
fn a_role_from_a_hub_without_roles_grants_nothing() {
    let rules = PeerRules::default().and(permission(&["$ROLE.list", "$ROLE.x", "a"], &["$ROLE.y"]).as_ref()).unwrap();
    assert!(rules.allow_message(b"a", None) && !rules.allow_message(b"$JS.API.INFO", None));
}

#[test]
fn only_a_private_prefix_is_no_shared_inbox() {
    let shares = |allow: &[&str], deny: &[&str]| {
        let config = PermissionsConfig { subscribe: permission(allow, deny), ..PermissionsConfig::default() };
        Permissions::compile(&config).unwrap().shares_inboxes()
    };
    assert!(shares(&[], &[]) && shares(&[], &["_INBOX.>"]));
    assert!([">", "_INBOX.>", "_INBOX.*", "_INBOX.*.*", "*.*.*"].iter().all(|rule| shares(&[rule], &[])));
    assert!(!shares(&["_INBOX_ann.>", "_INBOX.ann.>", "orders.>"], &[]) && !shares(&[], &[">"]));
}
