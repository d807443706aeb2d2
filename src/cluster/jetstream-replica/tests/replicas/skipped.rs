//! All replicas know how far the filter of a consumer has skipped messages.

use jetstream::{Input, InputKind};

use crate::cluster::{START, config, consumer};
use crate::trio::{TICK, Trio};

fn skipped(trio: &mut Trio) -> [u64; 3] {
    trio.pass(4 * TICK);
    [0, 1, 2].map(|at| trio.applied(at).consumers().next().expect("there is one").1.skipped_to)
}

#[test]
fn what_a_filter_has_skipped_outlasts_restarts_and_leaders_but_no_reset() {
    let mut trio = Trio::new(config(r#""retention":"workqueue""#));
    let config = consumer("C", r#""ack_policy":"explicit","filter_subject":"s.rare""#);
    trio.lead(|leader, context| leader.add_consumer(config, START, context)).expect("it is valid");
    trio.publish(5);
    let pull = |trio: &mut Trio| {
        let (subject, payload) = (b"$JS.API.CONSUMER.MSG.NEXT.S.C", br#"{"batch":1,"expires":100000000}"#);
        let input = Input { kind: InputKind::Pull, subject, reply: b"r", headers: b"", payload };
        trio.lead(|leader, context| leader.stream().handle(&input, context));
        skipped(trio)
    };
    assert_eq!(pull(&mut trio), [5; 3]);

    trio.stop(1);
    trio.start(1);
    trio.wait_until_equal();
    trio.pass(40 * TICK);
    trio.hand_over(1);
    let positions =
        trio.lead(|leader, _| leader.stream().consumer("C").map(|it| (it.skipped_to(), it.last_delivered())));
    assert_eq!(positions, Some((5, 0)));

    trio.lead(|leader, context| leader.stream().reset_consumer("C", 1, context)).expect("it exists").expect("it may");
    assert_eq!(skipped(&mut trio), [0; 3]);
}
