//! Scaling at a moment that the random rounds leave out.

use disk::{Fault, FaultKind, Operation};
use jetstream::InputKind;
use stream_model::Config;

use crate::run::Run;
use crate::servers::Servers;

#[test]
fn a_stream_with_overdue_removals_serves_until_it_can_be_scaled_up() {
    let mut run = Run::new(0, false);
    run.profile.is_compressed = false;
    let config = Config { msgs_per_subject_max: Some(1), duplicate_window: 1_000_000_000, ..Config::default() };
    run.servers = Servers::new(run.profile.stream_config(config, 1), &[200; 3], 0);
    let publish = |run: &mut Run, key: u64| {
        run.send(InputKind::Publish, [&format!("s.{key}"), "published", ""], &[b'x'; 40]);
        run.servers.advance(0);
        run.servers.settle();
    };
    (0..20).for_each(|key| publish(&mut run, key));
    run.servers.restart(0, None);
    run.servers.recover();
    publish(&mut run, 20);
    let path_part = "/1.blk".to_owned();
    let fault =
        Fault { operation: Operation::Read, path_part, skip: 0, times: u64::MAX, kind: FaultKind::TooManyFiles };
    run.servers.all[0].disk.add_fault(fault);
    publish(&mut run, 0);

    run.servers.update(run.profile.stream_config(config, 3), 0);
    assert_eq!(run.servers.leader(), Some(0));
    publish(&mut run, 21);

    run.servers.recover();
    for server in &mut run.servers.all {
        let state = server.runner.as_mut().and_then(|it| it.applied()).expect("it is a replica").store().state();
        assert_eq!((state.first_seq, state.last_seq, state.msgs), (2, 23, 22));
    }
}
