//! Which JWTs replace the one that a resolver has, or had before a deletion.

use jwt::{KeyPair, encode_token};
use serde_json::json;

use super::*;

fn key(kind: KeyKind, number: u8) -> KeyPair {
    KeyPair::from_random(kind, [number; 32]).unwrap()
}

fn operator() -> KeyPair {
    key(KeyKind::Operator, 1)
}

fn account() -> String {
    key(KeyKind::Account, 2).public_key()
}

fn signed_by(signer: &KeyPair, name: &str, issued_at: i64) -> String {
    encode_token(&json!({ "sub": account(), "name": name, "nats": { "type": "account" } }), signer, issued_at)
}

fn jwt(issued_at: i64) -> String {
    signed_by(&operator(), "first", issued_at)
}

fn options(resolver: &str) -> Arc<Options> {
    let text = format!("trusted_keys: [{}]\n{resolver}", operator().public_key());
    let inputs =
        options::ConfigInputs { read_file: &|_| Err(std::io::ErrorKind::NotFound.into()), environment: &|_| None };
    Arc::new(options::load_text("a.conf", text.as_bytes(), inputs).unwrap().options)
}

fn open(options: &Arc<Options>) -> AccountStore {
    AccountStore::open(options, &Clock::real()).unwrap().unwrap()
}

fn full(directory: &Path) -> AccountStore {
    open(&options(&format!("resolver {{ type: full, dir: {directory:?}, allow_delete: true, hard_delete: true }}")))
}

/// Returns whether the JWT is stored.
fn push(store: &mut AccountStore, token: &str) -> bool {
    let result = store.update(store.operators.verify(token).unwrap(), false);
    assert!(matches!(result, Ok(true) | Err(ResolverError::Outdated)), "{result:?}");
    assert_eq!(store.read(&account()).as_deref() == Some(token), result.is_ok());
    result.is_ok()
}

fn delete(store: &mut AccountStore, issued_at: i64) {
    let claims = json!({ "sub": operator().public_key(), "nats": { "accounts": [account()] } });
    store.delete(&encode_token(&claims, &operator(), issued_at)).unwrap();
}

fn pass_on(from: &AccountStore, to: &mut AccountStore, change: impl Fn(&mut Entry)) {
    for message in from.deletions.to_messages() {
        let mut entry = serde_json::from_str(&message).unwrap();
        change(&mut entry);
        to.merge_decision(entry).unwrap();
    }
}

#[test]
fn an_older_jwt_is_refused_unless_the_stored_one_no_longer_verifies() {
    let directory = tempfile::tempdir().unwrap();
    let mut store = full(directory.path());
    let pushed = [jwt(20), jwt(19), signed_by(&operator(), "second", 20), jwt(21)];
    assert_eq!(pushed.map(|token| push(&mut store, &token)), [true, false, true, true]);
    let withdrawn = signed_by(&key(KeyKind::Operator, 3), "first", 99);
    std::fs::write(directory.path().join(format!("{}.jwt", account())), withdrawn).unwrap();
    assert!(push(&mut full(directory.path()), &jwt(19)));
}

#[test]
fn a_reload_does_not_go_back_to_an_older_jwt() {
    let preloading =
        |issued_at| options(&format!("resolver: MEM\nresolver_preload {{ {}: {:?} }}", account(), jwt(issued_at)));
    let mut store = open(&preloading(20));
    assert!(store.load(&account()));
    for (issued_at, expected) in [(19, 20), (21, 21)] {
        let previewed =
            crate::resolver::accounts_after_reload(&store.loaded, &store.options, &preloading(issued_at)).unwrap();
        store.reload(preloading(issued_at));
        for accounts in [&previewed, &store.loaded] {
            assert_eq!(accounts.get(account().as_str()).unwrap().claims.issued_at, expected);
        }
    }
}

#[test]
fn only_a_jwt_as_new_as_the_last_one_restores_an_account_on_any_resolver() {
    let directories = [(); 3].map(|()| tempfile::tempdir().unwrap());
    let [mut one, mut behind, mut misled] = directories.each_ref().map(|directory| full(directory.path()));
    assert!(push(&mut behind, &jwt(10)) && push(&mut one, &jwt(20)));
    delete(&mut one, 30);
    pass_on(&one, &mut behind, |_| {});
    pass_on(&one, &mut misled, |entry| entry.last_issued_at = BTreeMap::from([(account(), i64::MAX)]));
    for (directory, last) in directories.iter().zip([20, 20, 30 + JWT_AHEAD_SECONDS_MAX]) {
        let mut restarted = full(directory.path());
        assert_eq!([last - 1, last].map(|issued_at| push(&mut restarted, &jwt(issued_at))), [false, true]);
    }
}

#[test]
fn a_jwt_that_is_dated_far_ahead_does_not_block_the_restore() {
    for (last, needed) in [(32, 32), (1_000_000, 30 + JWT_AHEAD_SECONDS_MAX)] {
        let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
        let [mut one, mut other] = directories.each_ref().map(|directory| full(directory.path()));
        assert!(push(&mut one, &jwt(last)) && push(&mut other, &jwt(last)));
        delete(&mut one, 30);
        pass_on(&one, &mut other, |_| {});
        for store in [&mut one, &mut other] {
            assert_eq!([needed - 1, needed].map(|issued_at| push(store, &jwt(issued_at))), [false, true]);
        }
    }
}

#[test]
fn a_deletion_without_the_last_jwt_needs_one_as_new_as_itself() {
    let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [mut one, mut other] = directories.each_ref().map(|directory| full(directory.path()));
    assert!(push(&mut one, &jwt(20)));
    delete(&mut one, 30);
    pass_on(&one, &mut other, |entry| entry.last_issued_at.clear());
    assert_eq!([29, 30].map(|issued_at| push(&mut other, &jwt(issued_at))), [false, true]);
}

#[test]
fn a_resolver_that_has_missed_the_last_jwt_and_the_deletion_spreads_no_older_one() {
    let directories = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let [mut one, mut behind] = directories.each_ref().map(|directory| full(directory.path()));
    assert!(push(&mut one, &jwt(20)));
    delete(&mut one, 30);
    assert!(push(&mut behind, &jwt(10)));
    pass_on(&one, &mut behind, |_| {});
    pass_on(&behind, &mut one, |_| {});
    assert_eq!(one.deletions.deleted_until(&account()), None);
    one.merge(&account(), &jwt(10), false).unwrap();
    assert_eq!(one.read(&account()), None);
}
