//! A crash at each disk operation of an update that widens the limits.

use std::time::Duration;

use disk::CrashOutcome;
use stream_model::{Config, SECOND};

use crate::comparison::compare;
use crate::run::Run;

#[test]
fn an_interrupted_update_brings_nothing_back_that_the_old_limits_have_removed() {
    let wide = Config { duplicate_window: SECOND, ..Config::default() };
    let narrow = [
        Config { age_max: Some(SECOND), ..wide },
        Config { msgs_max: Some(2), ..wide },
        Config { msgs_per_subject_max: Some(1), ..wide },
    ];
    for (config, outcome) in narrow.iter().flat_map(|it| [(*it, CrashOutcome::Killed), (*it, CrashOutcome::Lost)]) {
        for change in 1.. {
            let mut run = Run::single(config, 4000);
            run.publish_burst(5);
            if config.age_max.is_some() {
                run.servers.pass(Duration::from_secs(2));
                run.recover();
            }
            assert!(run.model.messages().len() < 5);
            let disk = run.servers.all[0].disk.clone();
            disk.crash_at(disk.changes() + change);
            let update = run.profile.stream_config(wide, 1);
            let _ = run.servers.call(0, |runner, shell| runner.update(&update, shell));
            run.servers.restart(0, Some(outcome));
            run.servers.recover();
            compare(&mut run.servers, &run.model, true);
            if !disk.is_crashed() {
                break;
            }
        }
    }
}
