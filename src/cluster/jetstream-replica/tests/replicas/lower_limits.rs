//! A leader removes the messages above a lower limit in steps, before it records the configuration.

use std::sync::Arc;

use crate::cluster::config;
use crate::trio::Trio;

#[test]
fn all_replicas_follow_the_steps_of_a_lower_limit() {
    let mut trio = Trio::new(config(""));
    for _ in 0..9 {
        assert!(trio.offer(500));
    }
    trio.wait_until(|trio| trio.applied(1).store().state().msgs == 4500);
    let first = trio.leader();
    trio.spec.config = Arc::new(config(r#""max_msgs_per_subject":1"#));
    trio.spec.config_version += 1;
    let spec = trio.spec.clone();
    trio.with(first, |replica, servers, context| {
        replica.handle_spec(spec.clone());
        let _ = replica.advance(servers, context);
    });
    trio.lead(|leader, _| assert_eq!(leader.stream().config().msgs_per_subject_max(), None, "a step comes first"));
    trio.wait_until(|trio| trio.applied(first).config_version() == Some(spec.config_version));
    trio.servers.iter_mut().flat_map(|it| &mut it.replica).for_each(|it| it.handle_spec(spec.clone()));
    assert_eq!(trio.wait_until_equal().messages.len(), 7);
    assert_eq!(trio.applied(1).store().state().first_seq, 4494);
}
