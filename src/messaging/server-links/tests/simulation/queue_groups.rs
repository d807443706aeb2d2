//! Queue groups whose members have different permissions.

use crate::HEALING;
use crate::network::Network;

const SERVERS: usize = 4;
const JOBS: usize = 20;

/// Each server has no member, a denied one or an allowed one, in all combinations.
#[test]
fn a_job_reaches_one_allowed_member_and_each_plain_subscription_once() {
    let mut network = Network::new(1);
    for number in 0..SERVERS {
        network.start(&format!(
            r#"cluster {{ name: A, port: 1{number}, routes: ["nats://127.0.0.1:10"] }}
            no_auth_user: allowed
            authorization {{ users: [
              {{ user: allowed, password: p }}
              {{ user: denied, password: p, permissions {{ subscribe {{ deny: jobs.payroll }} }} }}
            ] }}"#
        ));
        network.send(number, "SUB jobs.* 1\r\n");
    }
    network.run(HEALING);
    for combination in 0..3_usize.pow(SERVERS as u32) {
        let users = [0, 1, 2, 3].map(|server| ["", "denied", "allowed"][combination / 3_usize.pow(server) % 3]);
        let mut members = Vec::new();
        for (server, user) in users.into_iter().enumerate().filter(|(_, user)| !user.is_empty()) {
            let mut member = network.log_in(server, user);
            network.send_as(&mut member, "SUB jobs.> workers 1\r\n");
            members.push((user, member));
        }
        network.settle();
        network.send(0, &"PUB jobs.payroll 0\r\n\r\n".repeat(JOBS));
        assert!((0..1000).any(|_| !network.step()), "a job is passed around forever with {users:?}");
        let mut taken = 0;
        for (user, member) in &mut members {
            let count = member.take_text().matches("MSG ").count();
            assert!(*user == "allowed" || count == 0, "{users:?}");
            taken += count;
            network.send_as(member, "UNSUB 1\r\n");
        }
        assert_eq!(taken, if users.contains(&"allowed") { JOBS } else { 0 }, "{users:?}");
        for server in 0..SERVERS {
            assert_eq!(network.received(server).len(), JOBS, "server {server} with {users:?}");
        }
    }
}
