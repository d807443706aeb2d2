use std::io::{self, IoSlice};
use std::ops::Range;

use account::{AccountName, UserLimits};
use clock::Timestamp;

use super::*;
use crate::{ConnectionId, ConnectionKind, Link, Outbound};

struct NoLink;

impl Link for NoLink {
    fn try_write(&self, _: &[IoSlice<'_>]) -> io::Result<usize> {
        Err(io::ErrorKind::WouldBlock.into())
    }

    fn try_flush(&self) -> io::Result<()> {
        Ok(())
    }

    fn wake(&self) {}
}

fn at(millis: u64) -> Moment {
    Moment::from_nanos(millis * 1_000_000)
}

/// 0 stands for no limit.
fn rates(messages: u64, bytes: u64) -> Rates {
    Rates { messages: NonZeroU64::new(messages), bytes: NonZeroU64::new(bytes) }
}

fn user(name: &str, rates: Rates, connections_max: Option<u64>) -> Option<Arc<LimitedUser>> {
    UserLimits { rates, connections_max }.of_user("test", name)
}

struct Client {
    connection: Arc<Connection>,
    throttle: Throttle,
}

struct Account {
    state: Arc<AccountState>,
    rates: Rates,
    last_id: u64,
}

impl Account {
    fn new(rates: Rates) -> Self {
        Self { state: AccountState::new(AccountName::new("A")), rates, last_id: 0 }
    }

    fn allowance<'a>(&'a self, user: &'a Option<Arc<LimitedUser>>) -> Allowance<'a> {
        Allowance { account: &self.state, account_rates: self.rates, user: user.as_ref() }
    }

    fn connect(&mut self, user: &Option<Arc<LimitedUser>>, mqtt_client: &str, now: Moment) -> Option<Client> {
        self.last_id += 1;
        let (id, remote) = (ConnectionId(self.last_id), ([127, 0, 0, 1], 1).into());
        let outbound = Outbound::new(Box::new(NoLink), 1024);
        let connection = Arc::new(Connection::new(id, ConnectionKind::Client, remote, Timestamp::EPOCH, outbound));
        connection.update_details(|details| mqtt_client.clone_into(&mut details.mqtt_client));
        let mut throttle = Throttle::default();
        throttle.log_in(&connection, self.allowance(user), now).ok()?;
        Some(Client { connection, throttle })
    }

    fn connect_many(&mut self, user: &Option<Arc<LimitedUser>>, count: usize) -> Vec<Client> {
        (0..count).map(|_| self.connect(user, "", at(0)).unwrap()).collect()
    }
}

/// Lets clients publish as fast as they may, and returns the messages of each. As in the shell, timers fire at whole
/// milliseconds; here always in the same order, which is the least fair one.
fn flood(clients: &mut [Client], size: usize, millis: Range<u64>) -> Vec<u64> {
    let mut counts = vec![0; clients.len()];
    for now in millis.map(at) {
        for (client, count) in clients.iter_mut().zip(&mut counts) {
            if client.throttle.wait().is_none_or(|wait| wait.check_at() <= now) {
                client.throttle.end_wait(now);
                while client.throttle.admits(size, now) {
                    *count += 1;
                }
            }
        }
    }
    counts
}

#[track_caller]
fn assert_near(got: u64, wanted: u64, percent: u64) {
    assert!(got.abs_diff(wanted) * 100 <= wanted * percent, "{got} is not within {percent} % of {wanted}");
}

#[test]
fn connections_share_a_rate_exactly_and_evenly() {
    // The rates, the size of a message, and the messages a second that follow.
    let cases = [
        (rates(100, 0), 1, 100),
        (rates(1000, 1 << 30), 128, 1000),
        (rates(20_000, 0), 0, 20_000),
        (rates(0, 1 << 20), 1024, 1024),
        (rates(5000, 200 << 20), 1 << 20, 200),
    ];
    for (limit, size, per_second) in cases {
        for (count, of_user, of_account) in
            [(1, limit, rates(0, 0)), (100, limit, rates(0, 0)), (100, rates(0, 0), limit)]
        {
            let mut clients = Account::new(of_account).connect_many(&user("u", of_user, None), count);
            assert_near(flood(&mut clients, size, 0..1).iter().sum(), per_second, 1);
            flood(&mut clients, size, 1..1000);
            let counts = flood(&mut clients, size, 1000..11_000);
            assert_near(counts.iter().sum(), 10 * per_second, 1);
            for published in counts {
                assert_near(published, 10 * per_second / count as u64, 10);
            }
        }
    }
}

#[test]
fn a_user_below_its_own_rate_gets_its_share_of_the_account() {
    let mut account = Account::new(rates(10_000, 0));
    let mut clients = account.connect_many(&user("slow", rates(10, 0), None), 1);
    clients.extend(account.connect_many(&user("modest", rates(500, 0), None), 1));
    clients.extend(account.connect_many(&None, 49));
    flood(&mut clients, 1, 0..2000);
    let counts = flood(&mut clients, 1, 2000..12_000);
    assert_near(counts.iter().sum(), 100_000, 1);
    assert_near(counts[0], 100, 2);
    assert_near(counts[1], counts[2], 10);
    assert!(account.state.throttle.waited() > Duration::from_secs(51 * 11));
}

#[test]
fn a_large_message_waits_for_its_bytes_unless_the_limit_changes_or_its_client_goes() {
    let (mut account, slow) = (Account::new(rates(0, 0)), user("u", rates(0, 1000), None));
    let mut first = account.connect(&slow, "", at(0)).unwrap();
    assert!(!first.throttle.admits(100_000, at(0)));
    assert_eq!(first.throttle.wait().unwrap().to_string(), "the user's bytes_per_second of 1000");
    drop(first);
    let mut clients = account.connect_many(&slow, 2);
    for (client, until) in clients.iter_mut().zip([99_000, 199_000]) {
        assert!(!client.throttle.admits(100_000, at(0)));
        client.throttle.renew(&client.connection, account.allowance(&slow), at(1));
        assert_eq!(client.throttle.wait().unwrap().until, at(until));
    }
    for (client, new) in clients.iter_mut().zip([user("u", rates(0, 1 << 30), None), None]) {
        client.throttle.renew(&client.connection, account.allowance(&new), at(5));
        assert!(client.throttle.end_wait(at(6)) && client.throttle.admits(100_000, at(6)));
    }
}

#[test]
fn no_connection_waits_for_the_message_of_one_that_has_been_closed() {
    let mut clients = Account::new(rates(0, 1000)).connect_many(&None, 3);
    for (client, size) in clients.iter_mut().zip([500_000, 1000, 1000]) {
        assert!(!client.throttle.admits(size, at(0)));
    }
    assert_eq!(flood(&mut clients[1..], 1000, 0..5000), [0, 0]);
    assert_eq!(clients[1].connection.counters.rate_wait.load(Ordering::Relaxed), at(4000).nanos());
    clients.remove(0);
    let counts = flood(&mut clients, 1000, 5000..25_000);
    assert!(counts.iter().all(|count| (10..=12).contains(count)), "{counts:?}");
}

#[test]
fn a_new_connection_gets_no_new_burst_and_idle_users_are_forgotten() {
    let (mut account, mut published) = (Account::new(rates(0, 0)), 0);
    for millis in 0..10_000 {
        let mut client = account.connect(&user("u", rates(100, 0), None), "", at(millis)).unwrap();
        published += u64::from(client.throttle.admits(1, at(millis)));
        let mut other = account.connect(&user(&millis.to_string(), rates(100, 0), None), "", at(millis)).unwrap();
        assert!(other.throttle.admits(1, at(millis)));
    }
    assert_near(published, 1100, 1);
    assert!(account.state.throttle.users.lock().count() < 50);
}

#[test]
fn a_user_has_its_connections_and_a_lower_limit_closes_the_newest() {
    let (mut account, three) = (Account::new(rates(0, 0)), user("u", rates(0, 0), Some(3)));
    let mut clients = account.connect_many(&None, 3);
    for limits in [&three, &user("u", rates(0, 0), Some(1))] {
        for client in clients.iter_mut().rev() {
            client.throttle.renew(&client.connection, account.allowance(limits), at(0));
        }
        assert!(account.connect(limits, "", at(0)).is_none());
    }
    let closed: Vec<_> = clients.iter().map(|client| !client.connection.take_commands().is_empty()).collect();
    assert_eq!(closed, [false, true, true]);
    drop(clients);
    let one = user("u", rates(0, 0), Some(1));
    let _device = account.connect(&one, "device", at(0)).unwrap();
    assert!(account.connect(&one, "other", at(0)).is_none() && account.connect(&one, "device", at(0)).is_some());
    assert!(account.connect(&user("v", rates(0, 0), Some(0)), "", at(0)).is_none());
}

#[test]
fn small_messages_get_their_share_of_a_byte_rate() {
    for (rate, sizes) in [(1 << 20, [131_072, 100, 5000]), (10_000, [40, 4000, 4000])] {
        let mut clients = Account::new(rates(0, 0)).connect_many(&user("u", rates(0, rate), None), 3);
        let mut bytes = [0; 3];
        for now in 0..33_000 {
            for (index, size) in sizes.into_iter().enumerate() {
                let count = flood(&mut clients[index..=index], size, now..now + 1)[0];
                bytes[index] += if now < 3000 { 0 } else { count * size as u64 };
            }
        }
        assert_near(bytes.iter().sum(), 30 * rate, 3);
        for share in bytes {
            assert_near(share, 10 * rate, 10);
        }
    }
}
