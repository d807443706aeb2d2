//! `nats-rs migrate` between real servers under load. The scripts have the clients and the checks.

use test_size::size;

use crate::scripts::{script, succeed};

const DIRECTIONS: [(&str, &str); 4] = [("go", "ours"), ("ours", "go"), ("ours", "ours"), ("go", "go")];

fn run_script(name: &str, arguments: &str) {
    crate::tools::run::needs_release(15, "a script names the older releases that it can run with");
    eprintln!("{name} {arguments}");
    succeed(script(&format!("suites/tools/migration/{name}.py")).arg(support::nats_rs()).args(arguments.split(' ')));
}

#[test]
fn an_account_moves_and_returns() {
    run_script("there_and_back", "go ours commit operator");
}

#[test]
fn accounts_that_share_a_stream_move_one_after_the_other() {
    for (source, target) in &DIRECTIONS[..size(1, 2, 4)] {
        run_script("shared_streams", &format!("{source} {target}"));
    }
}

#[test]
fn leafnodes_and_devices_that_stay_outside_a_migration_lose_and_block_nothing() {
    run_script("bystanders", "go ours");
}

#[test]
fn a_target_without_room_for_max_bytes_fails_before_the_commit() {
    run_script("small_target", "go ours");
}

#[test]
fn a_migration_does_not_finish_while_the_source_has_what_the_target_lacks() {
    run_script("left_behind", "go ours");
}

#[test]
fn a_cutover_that_times_out_also_lifts_a_fence_that_was_late() {
    run_script("late_fence", "ours ours");
}

#[test]
fn what_the_target_refuses_is_named_and_blocks_neither_other_streams_nor_the_rollback() {
    for sides in &["go ours", "go ours full", "ours go", "ours go full"][..size(1, 3, 4)] {
        run_script("refusals", sides);
    }
}

#[test]
fn consumers_keep_their_starts_and_forwarded_messages_their_subjects() {
    for sides in &["go*3 ours", "go ours back", "ours go back", "ours*3 go*3 back"][..size(1, 2, 4)] {
        run_script("same_messages", sides);
    }
}

#[test]
fn switches_move_with_all_that_waits_and_a_target_without_them_is_refused() {
    for sides in &["ours ours", "ours go", "ours*3 ours*3"][..size(2, 3, 3)] {
        run_script("switches", sides);
    }
}

#[test]
fn a_stored_subject_with_white_space_is_named_and_not_sent() {
    run_script("hostile_subject", "go ours");
}

#[test]
#[ignore = "long run: a variant of an_account_moves_and_returns"]
fn the_bench_finds_every_acknowledged_message() {
    run_script("bench", "cutover --gigabytes 0.001 --keys 200 --streams 4 --accounts 2 --rate 100");
}

/// Migrations between other servers. `.config/nextest.toml` leaves them to a long run.
mod repeated {
    use test_size::size;

    use super::{DIRECTIONS, run_script};

    #[test]
    fn an_account_moves_between_servers_amid_kills() {
        for (source, target) in &DIRECTIONS[..size(1, 2, 4)] {
            run_script("there_and_back", &format!("{source} {target} kills mqtt"));
        }
    }

    #[test]
    fn an_account_moves_between_clusters_amid_kills() {
        for (source, target) in &DIRECTIONS[..size(1, 1, 4)] {
            run_script("there_and_back", &format!("{source}*3 {target}*3 kills leaders mqtt"));
        }
    }

    #[test]
    fn an_account_moves_from_older_releases_and_to_other_sizes() {
        let all =
            ["2.10.26 ours mqtt", "go ours*3", "2.12.8 ours", "2.10.26 ours", "go*3 ours", "go*3 ours*3 operator"];
        for sides in &all[..size(1, 2, all.len())] {
            run_script("there_and_back", &format!("{sides} commit"));
        }
    }

    #[test]
    fn consumers_keep_their_starts_while_the_replicas_of_a_copy_are_filled() {
        for sides in &["go*3 ours*3", "ours*3 go*3"][..size(1, 1, 2)] {
            run_script("large_copy", sides);
        }
    }
}
