use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread::JoinHandle;
use std::time::Duration;

use clock::{Clock, Timestamp};
use options::{CertificatePair, OcspCacheOptions, OcspMode, OcspOptions};
use rcgen::{
    BasicConstraints, CertificateParams, CustomExtension, DnType, ExtendedKeyUsagePurpose, IsCa, Issuer, KeyPair,
    SigningKey,
};
use x509_parser::certificate::X509Certificate;

use super::answer::{self, AnswerError, Status};
use super::*;
use crate::tls::certificates::Certificates;
use certificates::der::{
    self, BIT_STRING, ENUMERATED, GENERALIZED_TIME, INTEGER, OBJECT_ID, OCTET_STRING, Reader, SEQUENCE, explicit,
};

const ECDSA_SHA256: &[u8] = &[SEQUENCE, 10, OBJECT_ID, 8, 0x2a, 0x86, 0x48, 0xce, 0x3d, 0x04, 0x03, 0x02];
const BASIC: &[u8] = &[OBJECT_ID, 9, 0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x30, 0x01, 0x01];

/// An authority that also answers.
struct Authority {
    issuer: Issuer<'static, KeyPair>,
    certificate: CertificateDer<'static>,
}

impl Authority {
    fn new() -> Self {
        let mut params = CertificateParams::default();
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        params.distinguished_name.push(DnType::CommonName, "Test Authority");
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        let certificate = params.self_signed(&key).expect("a certificate").der().clone();
        Self { issuer: Issuer::new(params, key), certificate }
    }

    /// A certificate that names a responder.
    fn issue(&self, url: &str, change: impl FnOnce(&mut CertificateParams)) -> (CertificateDer<'static>, KeyPair) {
        let mut params = CertificateParams::new(vec!["localhost".to_owned()]).expect("good names");
        let method = der::element(OBJECT_ID, &[&[0x2b, 0x06, 0x01, 0x05, 0x05, 0x07, 0x30, 0x01]]);
        let access = der::element(SEQUENCE, &[&method, &der::element(0x86, &[url.as_bytes()])]);
        let access = der::element(SEQUENCE, &[&access]);
        params.custom_extensions.push(CustomExtension::from_oid_content(&[1, 3, 6, 1, 5, 5, 7, 1, 1], access));
        change(&mut params);
        let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
        (params.signed_by(&key, &self.issuer).expect("a certificate").der().clone(), key)
    }

    /// A signed answer to `request`.
    fn answer(&self, request: &[u8], status: u8, from: &str, to: &str) -> Vec<u8> {
        signed(request, status, from, to, self.issuer.key(), None)
    }
}

fn signed(request: &[u8], status: u8, from: &str, to: &str, key: &KeyPair, delegate: Option<&[u8]>) -> Vec<u8> {
    let mut list = Reader(request).enter(SEQUENCE).and_then(|mut outer| outer.enter(SEQUENCE)).expect("a request");
    let mut single = list.enter(SEQUENCE).and_then(|mut list| list.enter(SEQUENCE)).expect("a request");
    let id = single.take(SEQUENCE).expect("an id").whole;
    let time = |text: &str| der::element(GENERALIZED_TIME, &[text.as_bytes()]);
    let status = match status {
        REVOKED => der::element(REVOKED, &[&time(from)]),
        OMITTED => Vec::new(),
        _ => vec![status, 0],
    };
    let next = if to.is_empty() { Vec::new() } else { der::element(explicit(0), &[&time(to)]) };
    let single = der::element(SEQUENCE, &[id, &status, &time(from), &next]);
    let by_key = der::element(explicit(2), &[&der::element(OCTET_STRING, &[&[0; 20]])]);
    let data = der::element(SEQUENCE, &[&by_key, &time(from), &der::element(SEQUENCE, &[&single])]);
    let signature = key.sign(&data).expect("signed");
    let signature = der::element(BIT_STRING, &[&[0], &signature]);
    let delegate =
        delegate.map(|one| der::element(explicit(0), &[&der::element(SEQUENCE, &[one])])).unwrap_or_default();
    let basic = der::element(SEQUENCE, &[&data, ECDSA_SHA256, &signature, &delegate]);
    let wrapped = der::element(SEQUENCE, &[BASIC, &der::element(OCTET_STRING, &[&basic])]);
    der::element(SEQUENCE, &[&[ENUMERATED, 1, 0], &der::element(explicit(0), &[&wrapped])])
}

fn parse<'a>(certificate: &'a CertificateDer<'_>) -> X509Certificate<'a> {
    x509_parser::parse_x509_certificate(certificate).expect("a certificate").1
}

fn algorithms() -> WebPkiSupportedAlgorithms {
    ::certificates::provider().signature_verification_algorithms
}

/// Returns whether the method is GET, and the OCSP request.
fn read_request(socket: &mut impl Read) -> std::io::Result<(bool, Vec<u8>)> {
    let mut head = Vec::new();
    while !head.ends_with(b"\r\n\r\n") {
        let mut byte = [0];
        socket.read_exact(&mut byte)?;
        head.extend(byte);
    }
    let head = String::from_utf8_lossy(&head);
    if let Some((escaped, _)) = head.strip_prefix("GET /ocsp/").and_then(|rest| rest.split_once(' ')) {
        assert!(!escaped.contains(['+', '/', '=']), "{escaped}");
        let text = escaped.replace("%2B", "+").replace("%2F", "/").replace("%3D", "=");
        return Ok((true, data_encoding::BASE64.decode(text.as_bytes()).expect("Base64")));
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: ")?.parse().ok());
    let mut body = vec![0; length.expect("a length")];
    socket.read_exact(&mut body)?;
    Ok((false, body))
}

/// Returns the address of a web server that sends `response` to every request, and then closes the connection.
fn web_server(response: &'static str) -> String {
    web_server_with(move |_, _| response.into())
}

/// The same with a response to what [`read_request`] returns.
fn web_server_with(response: impl Fn(bool, &[u8]) -> Vec<u8> + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/ocsp", listener.local_addr().expect("an address"));
    std::thread::spawn(move || {
        for mut socket in listener.incoming().flatten() {
            read_request(&mut socket).and_then(|(is_get, request)| socket.write_all(&response(is_get, &request))).ok();
        }
    });
    url
}

/// Answers the given number of requests and then goes away.
fn respond(
    times: usize,
    answer: impl Fn(&[u8]) -> Vec<u8> + Send + 'static,
) -> (String, Arc<AtomicUsize>, JoinHandle<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
    let url = format!("http://{}/ocsp", listener.local_addr().expect("an address"));
    let asked = Arc::new(AtomicUsize::new(0));
    let counter = Arc::clone(&asked);
    let thread = std::thread::spawn(move || {
        for _ in 0..times {
            let (mut socket, _) = listener.accept().expect("a connection");
            let (_, body) = read_request(&mut socket).expect("readable");
            counter.fetch_add(1, Ordering::Relaxed);
            let answer = answer(&body);
            let head = format!("HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n", answer.len());
            socket.write_all(head.as_bytes()).and_then(|()| socket.write_all(&answer)).expect("written");
        }
    });
    (url, asked, thread)
}

const PAST: &str = "20260101000000Z";
const SOON: &str = "20260103000000Z";
const GOOD: u8 = 0x80;
const REVOKED: u8 = 0xa1;
const UNKNOWN: u8 = 0x82;
/// Stands for an answer without a status.
const OMITTED: u8 = 0;

fn now() -> Timestamp {
    Timestamp::parse("2026-01-02T00:00:00Z").expect("a time")
}

#[test]
fn answers_are_believed_only_from_the_issuer_or_its_delegate() {
    let authority = Authority::new();
    let (certificate, _) = authority.issue("http://a/", |_| ());
    let (own, issuer) = (parse(&certificate), parse(&authority.certificate));
    assert_eq!(answer::responders(&own), ["http://a/"]);
    let request = answer::request(&own, &issuer);
    let read = |bytes: &[u8]| answer::read(bytes, &own, &issuer, &algorithms(), Some(now()));
    for (code, status) in
        [(GOOD, Status::Good), (REVOKED, Status::Revoked), (UNKNOWN, Status::Unknown), (OMITTED, Status::Revoked)]
    {
        let answer = read(&authority.answer(&request, code, PAST, SOON)).expect("a good signature");
        assert_eq!((answer.status, answer.next_update), (status, der::time(SOON.as_bytes())));
    }
    let good = authority.answer(&request, GOOD, PAST, SOON);
    for at in 0..good.len() {
        let mut damaged = good.clone();
        damaged[at] ^= 1;
        let is_same =
            |answer: answer::Answer| answer.status == Status::Good && answer.next_update == der::time(SOON.as_bytes());
        // What is not signed (the outer frame's unused parts) may change; what is said may not.
        assert!(read(&damaged).is_err() || read(&damaged).is_ok_and(is_same), "byte {at}");
        assert!(read(&good[..at]).is_err());
    }
    assert_eq!(read(&[SEQUENCE, 3, ENUMERATED, 1, 6]), Err(AnswerError::Refused(6)));

    let stranger = Authority::new();
    assert_eq!(read(&stranger.answer(&request, GOOD, PAST, SOON)), Err(AnswerError::Signature));
    let (other, _) = authority.issue("http://a/", |_| ());
    let about_other = authority.answer(&answer::request(&parse(&other), &issuer), GOOD, PAST, SOON);
    assert_eq!(read(&about_other), Err(AnswerError::OtherCertificate));

    let (delegate, key) = authority.issue("http://a/", |params| {
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::OcspSigning];
    });
    assert!(read(&signed(&request, GOOD, PAST, SOON, &key, Some(&delegate))).is_ok());
    let (plain, key) = authority.issue("http://a/", |_| ());
    let not_made_for_it = signed(&request, GOOD, PAST, SOON, &key, Some(&plain));
    assert_eq!(read(&not_made_for_it), Err(AnswerError::Signature));
}

#[test]
fn answers_hold_for_their_time() {
    let answer = |next: Option<&str>| answer::Answer {
        status: Status::Good,
        this_update: der::time(PAST.as_bytes()).expect("a time"),
        next_update: next.and_then(|next| der::time(next.as_bytes())),
    };
    let (skew, ttl, day) = (Duration::from_secs(30), Duration::from_hours(36), Duration::from_hours(24));
    assert!(answer(Some(SOON)).is_current(now(), skew, ttl) && answer(None).is_current(now(), skew, ttl));
    assert!(!answer(Some(SOON)).is_current(now() + day + skew * 2, skew, ttl));
    assert!(!answer(None).is_current(now() + day, skew, ttl));
    assert!(!answer(None).is_current(now() - day - skew * 2, skew, ttl), "from the future");
}

#[test]
fn clients_are_asked_about_once_and_refused_when_revoked() {
    let authority = Arc::new(Authority::new());
    let clock = Clock::simulated(now());
    let folder = tempfile::tempdir().expect("a folder");
    let check = |status: u8, times: usize, change: &dyn Fn(&mut OcspPeerOptions)| {
        let answering = Arc::clone(&authority);
        let (url, asked, thread) = respond(times, move |request| answering.answer(request, status, PAST, SOON));
        let (certificate, _) = authority.issue(&url, |_| ());
        let mut options = OcspPeerOptions { verify: true, ..OcspPeerOptions::default() };
        change(&mut options);
        let roots = vec![authority.certificate.clone()];
        let check = peer_check(&options, &cache_in(folder.path()), roots, algorithms(), &clock);
        let verdicts = [check.check(std::slice::from_ref(&certificate)).is_ok(), check.check(&[certificate]).is_ok()];
        if times > 0 {
            thread.join().expect("asked as often as expected");
        }
        (verdicts, asked.load(Ordering::Relaxed))
    };
    assert_eq!(check(GOOD, 1, &|_| ()), ([true; 2], 1));
    assert_eq!(check(REVOKED, 1, &|_| ()), ([false; 2], 1));
    assert_eq!(check(UNKNOWN, 1, &|_| ()), ([false; 2], 1));
    assert_eq!(check(UNKNOWN, 1, &|options| options.unknown_is_good = true), ([true; 2], 1));
    assert_eq!(check(REVOKED, 1, &|options| options.warns_only = true), ([true; 2], 1));
    let impatient = |allows: bool| {
        move |options: &mut OcspPeerOptions| {
            options.responder_timeout = Duration::from_nanos(1);
            options.allows_unreachable = allows;
        }
    };
    // A responder that no answer comes from; its thread waits for ever and is left alone.
    assert_eq!(check(GOOD, 0, &impatient(false)).0, [false; 2]);
    assert_eq!(check(GOOD, 0, &impatient(true)).0, [true; 2]);
    let stranger = Authority::new();
    let foreign =
        peer_check(&OcspPeerOptions::default(), &Arc::default(), vec![stranger.certificate], algorithms(), &clock);
    let (certificate, _) = authority.issue("http://a/", |_| ());
    assert!(foreign.check(&[certificate]).is_err(), "the issuer is not known");
}

fn cache_in(folder: &Path) -> Arc<AnswerCache> {
    let folder = folder.to_string_lossy().into_owned();
    Arc::new(AnswerCache::new(Some(&OcspCacheOptions { folder, ..OcspCacheOptions::default() })))
}

/// A check that admits a client if its responder cannot be reached.
fn lenient(authority: &Authority, cache: &Arc<AnswerCache>, clock: &Clock) -> PeerCheck {
    let options = OcspPeerOptions { verify: true, allows_unreachable: true, ..OcspPeerOptions::default() };
    peer_check(&options, cache, vec![authority.certificate.clone()], algorithms(), clock)
}

#[test]
fn answers_outlive_the_server_and_are_counted_unless_the_cache_is_off() {
    let (authority, folder) = (Arc::new(Authority::new()), tempfile::tempdir().expect("a folder"));
    let (answering, clock) = (Arc::clone(&authority), Clock::simulated(now()));
    let (url, asked, thread) = respond(3, move |request| answering.answer(request, GOOD, PAST, SOON));
    let chain = [authority.issue(&url, |_| ()).0];
    let counts = |cache: Arc<AnswerCache>| {
        assert_eq!(cache.varz(), None, "no block uses it");
        let check = lenient(&authority, &cache, &clock);
        assert!(check.check(&chain).is_ok() && check.check(&chain).is_ok());
        let varz = cache.varz().map(|varz| (varz.cache_hits, varz.cache_misses, varz.cached_good_responses));
        (varz, asked.load(Ordering::Relaxed))
    };
    assert_eq!(counts(cache_in(folder.path())), (Some((1, 1, 1)), 1));
    assert_eq!(counts(cache_in(folder.path())), (Some((2, 0, 1)), 1));
    let off = OcspCacheOptions { is_local: false, ..OcspCacheOptions::default() };
    assert_eq!(counts(Arc::new(AnswerCache::new(Some(&off)))), (None, 3));
    thread.join().expect("asked as often as expected");
}

#[test]
fn only_a_current_good_answer_in_the_cache_spares_the_whole_check() {
    for (status, is_good) in [(GOOD, true), (REVOKED, false), (UNKNOWN, false)] {
        let (authority, folder) = (Arc::new(Authority::new()), tempfile::tempdir().expect("a folder"));
        let answering = Arc::clone(&authority);
        let (url, asked, thread) = respond(1, move |request| answering.answer(request, status, PAST, SOON));
        let chain = [authority.issue(&url, |_| ()).0];
        let cache = cache_in(folder.path());
        let check = lenient(&authority, &cache, &Clock::simulated(now()));
        assert!(!check.is_known_good(&chain));
        assert_eq!(asked.load(Ordering::Relaxed), 0);
        assert_eq!(check.check(&chain).is_ok(), is_good);
        thread.join().expect("asked once");
        assert_eq!(check.is_known_good(&chain), is_good);
        let later = Clock::simulated(now() + Duration::from_hours(25));
        assert!(!lenient(&authority, &cache, &later).is_known_good(&chain));
        assert_eq!(cache.varz().map(|varz| (varz.cache_hits, varz.cache_misses)), Some((u64::from(is_good), 1)));
    }
}

#[test]
fn a_forged_or_outdated_answer_is_not_taken_for_an_unreachable_responder() {
    let authority = Arc::new(Authority::new());
    for (signer, end, cause) in [(Arc::new(Authority::new()), SOON, "not signed"), (authority.clone(), PAST, "window")]
    {
        let (url, _, thread) = respond(2, move |request| signer.answer(request, GOOD, PAST, end));
        let check = lenient(&authority, &Arc::default(), &Clock::simulated(now()));
        let rejected = check.check(&[authority.issue(&url, |_| ()).0]).expect_err("it proves nothing");
        assert!(rejected.reason.contains(cause) && rejected.peer.issuer == "CN=Test Authority", "{rejected:?}");
        assert_eq!(rejected.link, Some(rejected.peer));
        thread.join().expect("asked with both methods");
    }
}

#[test]
fn only_a_responder_that_is_down_counts_as_unreachable() {
    let authority = Authority::new();
    let mut check = lenient(&authority, &Arc::default(), &Clock::simulated(now()));
    check.options.responder_timeout = Duration::from_mins(1);
    let is_admitted = |url: &str| check.check(&[authority.issue(url, |_| ()).0]).is_ok();
    for down in ["", "HTTP/1.1 503 Service Unavailable\r\n\r\n", "HTTP/1.1 429 Too Many Requests\r\n\r\n"] {
        assert!(is_admitted(&web_server(down)), "{down}");
    }
    for running in
        ["HTTP/1.1 405 Method Not Allowed\r\n\r\n", "HTTP/1.1 307 Temporary Redirect\r\n\r\n", "hello\r\n\r\n"]
    {
        assert!(!is_admitted(&web_server(running)), "{running}");
    }
    assert!(!is_admitted("http:///"));
}

/// Returns a responder that has these statuses for GET and POST. With 200 it sends an answer, and with 203 a page of text.
fn responder_with(authority: &Arc<Authority>, [of_get, of_post]: [u16; 2], status: u8) -> String {
    let authority = Arc::clone(authority);
    web_server_with(move |is_get, request| {
        let code = if is_get { of_get } else { of_post };
        let body = if code == 200 { authority.answer(request, status, PAST, SOON) } else { b"welcome".to_vec() };
        [format!("HTTP/1.0 {code} X\r\n\r\n").into_bytes(), body].concat()
    })
}

#[test]
fn a_responder_may_accept_only_get_or_only_post() {
    let (authority, folder) = (Arc::new(Authority::new()), tempfile::tempdir().expect("a folder"));
    let mut check = lenient(&authority, &Arc::default(), &Clock::simulated(now()));
    check.options.responder_timeout = Duration::from_mins(1);
    let is_admitted =
        |codes, status| check.check(&[authority.issue(&responder_with(&authority, codes, status), |_| ()).0]).is_ok();
    for codes in [[200, 405], [200, 500], [405, 200], [500, 200], [203, 200]] {
        assert!(is_admitted(codes, GOOD) && !is_admitted(codes, REVOKED), "{codes:?}");
        let certificates = serve(&authority, folder.path(), &responder_with(&authority, codes, GOOD), true);
        let context = StapleContext { algorithms: algorithms(), clock: Clock::simulated(now()), folder: None };
        let (served, roots) = (certificates.iter().next().expect("one"), [authority.certificate.clone()]);
        assert!(Staple::begin(served, None, &roots, &context).is_ok() && served.stapled(), "{codes:?}");
    }
    for (codes, is_down) in [([503, 405], true), ([405, 503], true), ([203, 503], false), ([503, 203], false)] {
        assert_eq!(is_admitted(codes, GOOD), is_down, "{codes:?}");
    }
}

#[test]
fn an_answer_may_name_the_issuer_by_another_hash() {
    let (authority, stranger) = (Authority::new(), Authority::new());
    let (certificate, _) = authority.issue("", |_| ());
    let own = parse(&certificate);
    for (named, expected) in [(&authority, Ok(Status::Good)), (&stranger, Err(AnswerError::OtherCertificate))] {
        let named = parse(&named.certificate);
        let hash =
            |bytes: &[u8]| der::element(OCTET_STRING, &[ring::digest::digest(&ring::digest::SHA256, bytes).as_ref()]);
        let sha256 = [SEQUENCE, 11, OBJECT_ID, 9, 0x60, 0x86, 0x48, 1, 0x65, 3, 4, 2, 1];
        let (name, key) = (hash(named.subject().as_raw()), hash(&named.public_key().subject_public_key.data));
        let id = der::element(SEQUENCE, &[&sha256, &name, &key, &der::element(INTEGER, &[own.raw_serial()])]);
        let request = (0..4).fold(id, |inner, _| der::element(SEQUENCE, &[&inner]));
        let (bytes, issuer) = (authority.answer(&request, GOOD, PAST, SOON), parse(&authority.certificate));
        assert_eq!(
            answer::read(&bytes, &own, &issuer, &algorithms(), Some(now())).map(|answer| answer.status),
            expected
        );
    }
}

#[test]
fn a_responder_is_asked_over_https_if_its_certificate_is_trusted() {
    let (authority, stranger) = (Arc::new(Authority::new()), Arc::new(Authority::new()));
    for (scheme, issuer, status, is_admitted) in [
        ("https", &authority, GOOD, true),
        ("https", &authority, REVOKED, false),
        ("HTTPS", &authority, REVOKED, false),
        ("https", &stranger, GOOD, false),
    ] {
        let (certificate, key) = issuer.issue("", |params| {
            params.subject_alt_names = vec![rcgen::SanType::IpAddress([127, 0, 0, 1].into())];
        });
        let config = rustls::ServerConfig::builder_with_provider(Arc::new(::certificates::provider()))
            .with_safe_default_protocol_versions()
            .expect("known versions")
            .with_no_client_auth()
            .with_single_cert(vec![certificate], key.serialize_der().try_into().expect("a key"))
            .expect("a pair");
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let url = format!("{scheme}://{}/ocsp", listener.local_addr().expect("an address"));
        let answering = Arc::clone(&authority);
        std::thread::spawn(move || -> std::io::Result<()> {
            let connection = rustls::ServerConnection::new(Arc::new(config)).expect("a session");
            let mut socket = rustls::StreamOwned::new(connection, listener.accept()?.0);
            let answer = answering.answer(&read_request(&mut socket)?.1, status, PAST, SOON);
            write!(socket, "HTTP/1.0 200 OK\r\nContent-Length: {}\r\n\r\n", answer.len())?;
            socket.write_all(&answer)?;
            socket.flush()
        });
        let mut check = lenient(&authority, &Arc::default(), &Clock::simulated(now()));
        check.options.responder_timeout = Duration::from_mins(1);
        let verdict = check.check(&[authority.issue(&url, |_| ()).0]);
        assert_eq!(verdict.is_ok(), is_admitted, "{url} {status}: {verdict:?}");
    }
}

#[test]
fn a_revocation_in_the_cache_of_nats_server_outlasts_the_migration() {
    let (authority, folder) = (Authority::new(), tempfile::tempdir().expect("a folder"));
    let chain = [authority.issue(&web_server(""), |_| ()).0];
    let check = || lenient(&authority, &cache_in(folder.path()), &Clock::simulated(now())).check(&chain).is_ok();
    assert!(check());
    let request = answer::request(&parse(&chain[0]), &parse(&authority.certificate));
    let mut stream = Vec::new();
    store_format::compression::compress_stream(&authority.answer(&request, REVOKED, PAST, PAST), &mut stream);
    let (key, resp) = (crate::tls::peer::certificate_info(&parse(&chain[0])), data_encoding::BASE64.encode(&stream));
    let file = serde_json::json!({ key.fingerprint: { "subject": "", "resp_status": "revoked", "resp": resp } });
    std::fs::write(folder.path().join("cache.json"), file.to_string()).expect("written");
    assert!(!check());
}

#[test]
fn a_revocation_outlasts_the_certificate_of_its_responder() {
    let (authority, folder) = (Authority::new(), tempfile::tempdir().expect("a folder"));
    let (delegate, key) = authority.issue("http:///", |params| {
        params.extended_key_usages = vec![ExtendedKeyUsagePurpose::OcspSigning];
        params.not_after = rcgen::date_time_ymd(2026, 1, 3);
    });
    let (url, _, thread) = respond(1, move |request| signed(request, REVOKED, PAST, SOON, &key, Some(&delegate)));
    let chain = [authority.issue(&url, |_| ()).0];
    let check = |time| lenient(&authority, &cache_in(folder.path()), &Clock::simulated(time)).check(&chain);
    assert!(check(now()).is_err());
    thread.join().expect("asked once");
    assert!(check(now() + Duration::from_hours(72)).is_err());
}

#[test]
fn a_peer_cannot_lead_the_check_around_a_revoked_authority() {
    let root = Arc::new(Authority::new());
    let answering = Arc::clone(&root);
    let (url, _, thread) = respond(1, move |request| answering.answer(request, REVOKED, PAST, SOON));
    let named = |name: &str| {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, name);
        params
    };
    let (revoked, revoked_key) = root.issue(&url, |params| {
        params.distinguished_name = named("Revoked").distinguished_name;
        params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    });
    let sign = |name: &str, key: &KeyPair, issuer: &Issuer<'_, &KeyPair>| {
        named(name).signed_by(key, issuer).expect("a certificate").der().clone()
    };
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256).expect("a key");
    let good = named("Good").signed_by(&key, &root.issuer).expect("a certificate").der().clone();
    let own = sign("Own", &key, &Issuer::new(named("Revoked"), &revoked_key));
    let imitation = sign("Revoked", &revoked_key, &Issuer::new(named("Good"), &key));
    let check = lenient(&root, &Arc::default(), &Clock::simulated(now()));
    let rejected = check.check(&[own, imitation, revoked, good]).expect_err("its authority is revoked");
    assert_eq!(rejected.link.map(|link| link.subject).as_deref(), Some("CN=Revoked"));
    thread.join().expect("asked once");
}

fn serve(authority: &Authority, folder: &Path, url: &str, must: bool) -> Certificates {
    let (certificate, key) = authority.issue(url, |params| {
        if must {
            let features = der::element(SEQUENCE, &[&[INTEGER, 1, 5]]);
            params.custom_extensions.push(CustomExtension::from_oid_content(&[1, 3, 6, 1, 5, 5, 7, 1, 24], features));
        }
    });
    let pem = |label: &str, bytes: &[u8]| {
        format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", data_encoding::BASE64.encode(bytes))
    };
    let pair = CertificatePair {
        cert_file: folder.join("server.pem").to_string_lossy().into_owned(),
        key_file: folder.join("server-key.pem").to_string_lossy().into_owned(),
    };
    std::fs::write(&pair.cert_file, pem("CERTIFICATE", &certificate)).expect("written");
    std::fs::write(&pair.key_file, key.serialize_pem()).expect("written");
    Certificates::load(&[pair], &::certificates::provider()).expect("a good pair")
}

#[test]
fn staples_follow_the_mode_and_what_the_certificate_asks_for() {
    let authority = Arc::new(Authority::new());
    let folder = tempfile::tempdir().expect("a folder");
    let begin = |mode: Option<OcspMode>, must: bool, status: u8, times: usize| {
        let answering = Arc::clone(&authority);
        let (url, _, thread) = respond(times, move |request| answering.answer(request, status, PAST, SOON));
        let certificates = serve(&authority, folder.path(), &url, must);
        let served = certificates.iter().next().expect("one");
        let options = mode.map(|mode| OcspOptions { mode, urls: Vec::new() });
        let context = StapleContext { algorithms: algorithms(), clock: Clock::simulated(now()), folder: None };
        let staple = Staple::begin(served, options.as_ref(), std::slice::from_ref(&authority.certificate), &context);
        if times > 0 {
            thread.join().expect("asked as often as expected");
        }
        staple.map(|staple| (staple.is_some(), served.stapled())).map_err(|error| error.to_string())
    };
    use OcspMode::{Always, Auto, Must, Never};
    for (mode, must) in [(None, false), (Some(Auto), false), (Some(Must), false), (Some(Never), true)] {
        assert_eq!(begin(mode, must, GOOD, 0), Ok((false, false)), "{mode:?} {must}");
    }
    for (mode, must) in [(None, true), (Some(Auto), true), (Some(Must), true), (Some(Always), false)] {
        assert_eq!(begin(mode, must, GOOD, 1), Ok((true, true)), "{mode:?} {must}");
    }
    assert_eq!(begin(Some(Auto), true, REVOKED, 1), Ok((true, true)), "a revoked certificate stays in use");
    for mode in [Must, Always] {
        assert_eq!(begin(Some(mode), true, REVOKED, 1), Err("its status is revoked".to_owned()));
    }
}

#[test]
fn staples_are_renewed_when_half_of_their_time_is_over() {
    let authority = Arc::new(Authority::new());
    let folder = tempfile::tempdir().expect("a folder");
    let clock = Clock::simulated(now());
    let answers = AtomicUsize::new(0);
    let answering = Arc::clone(&authority);
    let (url, asked, thread) = respond(3, move |request| match answers.fetch_add(1, Ordering::Relaxed) {
        0 => answering.answer(request, GOOD, PAST, SOON),
        1 => answering.answer(request, GOOD, PAST, "20260110000000Z"),
        _ => answering.answer(request, REVOKED, PAST, "20260110000000Z"),
    });
    let certificates = serve(&authority, folder.path(), &url, true);
    let served = certificates.iter().next().expect("one");
    let store = Some(folder.path().join("ocsp"));
    let context = StapleContext { algorithms: algorithms(), clock: clock.clone(), folder: store };
    let options = OcspOptions { mode: OcspMode::Must, urls: Vec::new() };
    let roots = [authority.certificate.clone()];
    let staple = Staple::begin(served, Some(&options), &roots, &context).expect("good").expect("asked for");
    assert!(!staple.take_due());
    clock.advance(Duration::from_hours(12));
    assert!(staple.take_due() && !staple.take_due(), "one renews it");
    assert_eq!(staple.renew(), Renewed::Stays);
    assert!(!staple.take_due());
    let again = Staple::begin(served, Some(&options), &roots, &context).expect("good").expect("asked for");
    assert_eq!(asked.load(Ordering::Relaxed), 2, "the answer of before is still there");
    clock.advance(Duration::from_hours(24 * 4));
    assert!(again.take_due());
    assert_eq!(again.renew(), Renewed::Stop);
    thread.join().expect("asked as often as expected");
}

#[test]
fn a_staple_that_is_valid_for_seconds_is_renewed_before_its_end() {
    let (authority, folder) = (Arc::new(Authority::new()), tempfile::tempdir().expect("a folder"));
    let (answering, clock) = (Arc::clone(&authority), Clock::simulated(now()));
    let (url, _, thread) = respond(1, move |request| answering.answer(request, GOOD, PAST, "20260102000010Z"));
    let certificates = serve(&authority, folder.path(), &url, true);
    let context = StapleContext { algorithms: algorithms(), clock: clock.clone(), folder: None };
    let (served, roots) = (certificates.iter().next().expect("one"), [authority.certificate.clone()]);
    let staple = Staple::begin(served, None, &roots, &context).expect("good").expect("asked for");
    clock.advance(Duration::from_secs(5));
    assert!(staple.take_due());
    thread.join().expect("asked once");
}

#[test]
fn the_staple_of_another_server_must_be_current_good_and_from_the_issuer() {
    let authority = Authority::new();
    let (own, _) = authority.issue("http://127.0.0.1/", |_| ());
    let request = answer::request(&parse(&own), &parse(&authority.certificate));
    let roots = vec![authority.certificate.clone()];
    let staples = StapleCheck { roots, algorithms: algorithms(), clock: Clock::simulated(now()) };
    let name = "localhost".try_into().expect("a name");
    let check = |staple: &[u8]| {
        let now = rustls::pki_types::UnixTime::since_unix_epoch(Duration::ZERO);
        staples.check(certificates::Presented { own: &own, others: &[], name: &name, staple, now })
    };
    assert_eq!(check(&authority.answer(&request, GOOD, PAST, SOON)), Ok(()));
    for (staple, cause) in [
        (Vec::new(), "no OCSP staple"),
        (authority.answer(&request, REVOKED, PAST, SOON), "revoked"),
        (authority.answer(&request, UNKNOWN, PAST, SOON), "unknown"),
        (authority.answer(&request, GOOD, PAST, PAST), "not current"),
        (Authority::new().answer(&request, GOOD, PAST, SOON), "not signed"),
    ] {
        assert!(check(&staple).is_err_and(|error| error.contains(cause)), "{cause}");
    }
}
