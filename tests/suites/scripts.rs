//! The suites that a Python script drives: the official clients, MQTT, the package, and other suites in another setting.
//!
//! Each script can also be run by hand, with the arguments that its first lines describe.

use std::io::{BufRead, BufReader, Read};
use std::process::{Command, Stdio};
use std::thread;

/// Returns the command that runs a script below `tests/` with the programs of this build.
pub(crate) fn script(path: &str) -> Command {
    let mut command = Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.venv/bin/python"));
    command.args(["-B", "-u", path]).current_dir(env!("CARGO_MANIFEST_DIR"));
    command.env("NATS_RS_BIN", support::nats_rs());
    command.env("ASYNC_NATS_RUNNER", env!("CARGO_BIN_EXE_async_nats_scenarios"));
    command
}

/// Runs a command, and prints its output line by line. So the test harness captures it, and has it even if the command hangs.
#[track_caller]
pub(crate) fn succeed(command: &mut Command) {
    let child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn();
    let mut child = child.unwrap_or_else(|error| panic!("{command:?}: {error}; ./tests/run installs it"));
    let errors = child.stderr.take().expect("it is piped");
    thread::scope(|scope| {
        scope.spawn(|| print_lines(errors));
        print_lines(child.stdout.take().expect("it is piped"));
    });
    let status = child.wait().expect("it has started");
    assert!(status.success(), "{command:?} ended with {status}");
}

fn print_lines(pipe: impl Read) {
    for line in BufReader::new(pipe).split(b'\n').map_while(Result::ok) {
        println!("{}", String::from_utf8_lossy(&line));
    }
}

/// Returns the command of a script that runs other tests of this program again, at the size of a sample.
fn rerun(path: &str) -> Command {
    let mut command = script(path);
    command.arg(std::env::current_exe().expect("this program has a path")).env("TEST_SIZE", "sample");
    command
}

/// Returns whether these programs are installed. If not, the test is skipped, and must return.
fn has_programs(names: &[&str]) -> bool {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let is_missing = |name: &&str| !std::env::split_paths(&path).any(|directory| directory.join(name).is_file());
    let missing: Vec<&str> = names.iter().copied().filter(is_missing).collect();
    if !missing.is_empty() {
        support::skip(&format!("it needs {}", missing.join(", ")));
    }
    missing.is_empty()
}

/// The same for the right to create namespaces.
fn has_namespaces() -> bool {
    let probe = Command::new("unshare").args(["--mount", "--net", "true"]).output();
    let is_allowed = probe.is_ok_and(|output| output.status.success());
    if !is_allowed {
        support::skip("it needs root");
    }
    is_allowed
}

#[test]
fn the_runner_installs_or_names_what_is_missing_before_it_builds() {
    succeed(&mut script("suites/runner/installation.py"));
}

#[test]
fn the_runner_lints_every_target_and_chooses_stages_by_size() {
    if has_programs(&["git", "clippy-driver"]) {
        succeed(&mut script("suites/runner/stages.py"));
    }
}

#[test]
fn no_chain_of_certificates_is_admitted_that_nats_server_rejects() {
    succeed(&mut script("suites/certificate_chains.py"));
}

#[test]
fn credentials_change_without_a_refused_client() {
    succeed(&mut script("suites/credentials.py"));
}

#[test]
fn a_healthy_server_has_no_plain_text_from_before_its_key() {
    succeed(&mut script("suites/first_key.py"));
}

#[test]
fn the_official_clients_behave_alike_on_both_servers() {
    succeed(&mut script("suites/interop/run.py"));
}

#[test]
fn the_official_clients_work_with_each_role() {
    succeed(&mut script("suites/interop/roles.py"));
}

#[test]
fn long_requests_have_the_results_of_short_ones() {
    succeed(&mut script("suites/large_streams.py"));
}

#[test]
fn a_server_without_memory_slows_refuses_and_reports() {
    succeed(&mut script("bench/aging/budget.py"));
}

#[test]
fn a_busy_server_delays_messages_and_discards_none() {
    succeed(&mut script("bench/aging/room.py"));
}

#[test]
fn an_account_that_fills_a_shared_pool_leaves_room_for_another() {
    succeed(&mut script("trials/shared_pools.py"));
}

#[test]
fn a_storm_spends_no_time_on_abandoned_logins() {
    succeed(&mut script("trials/login_storm.py"));
}

#[test]
fn leafnodes_that_connect_at_once_learn_all_interest() {
    succeed(script("bench/fleet/run.py").args(["--scales", "0.05", "--only", "leafnodes"]));
}

#[test]
fn stops_and_long_requests_misreport_nothing() {
    succeed(&mut script("suites/restarts.py"));
}

#[test]
fn a_volume_at_the_jetstream_directory_has_all_state() {
    succeed(&mut script("trials/volumes.py"));
}

#[test]
fn a_cluster_on_full_disks_frees_itself() {
    if has_namespaces() {
        succeed(&mut script("trials/full_disks.py"));
    }
}

#[test]
fn mirrors_advance_on_narrow_lines() {
    succeed(&mut script("trials/narrow_lines.py"));
}

#[test]
fn a_busy_cluster_is_restored_after_the_loss_of_all_disks() {
    succeed(&mut script("suites/backups/drill.py"));
}

#[test]
fn the_runbook_restores_an_encrypted_site_in_operator_mode() {
    succeed(&mut script("suites/backups/operator_drill.py"));
}

#[test]
fn offline_commands_salvage_what_is_readable_and_name_the_rest() {
    succeed(&mut script("suites/tools/salvage.py"));
}

#[test]
fn the_backups_that_c8804cb2_made_of_busy_streams_restore() {
    succeed(&mut script("suites/backups/released.py"));
}

#[test]
fn no_command_harms_data_in_use() {
    succeed(&mut script("suites/tools/in_use/run.py"));
}

#[test]
fn doctor_names_causes_and_spares_healthy_sites() {
    succeed(&mut script("suites/tools/diagnosis.py"));
}

#[test]
fn each_shipped_alert_fires_in_its_outage() {
    if has_programs(&["promtool"]) && has_namespaces() {
        succeed(&mut script("suites/monitoring/alerts.py"));
    }
}

#[test]
fn the_tools_do_not_mislead() {
    succeed(&mut script("suites/tools/answers.py"));
}

#[test]
fn commands_keep_many_items_under_way() {
    succeed(&mut script("suites/tools/many_items.py"));
}

#[test]
fn servers_remember_what_has_happened() {
    succeed(&mut script("suites/tools/events.py"));
}

#[test]
fn servers_know_who_talks_to_whom() {
    succeed(&mut script("suites/tools/flows.py"));
}

#[test]
fn other_subscribers_keep_no_response_from_a_client() {
    succeed(&mut script("suites/cluster/new_inboxes.py"));
}

#[test]
fn our_own_features_respect_permissions() {
    succeed(&mut script("suites/permissions/features.py"));
}

#[test]
fn outsiders_gain_nothing_from_our_own_subjects() {
    succeed(&mut script("suites/permissions/own_subjects.py"));
}

#[test]
fn suggested_commands_work_and_cures_end_their_findings() {
    succeed(&mut script("suites/tools/advice.py"));
}

#[test]
fn odd_headers_stop_no_command() {
    succeed(&mut script("suites/tools/headers.py"));
}

#[test]
fn clients_log_in_with_oidc_tokens() {
    succeed(&mut script("suites/oidc/run.py"));
}

#[test]
fn async_nats_passes_its_own_tests() {
    succeed(&mut script("suites/official/run.py"));
}

#[test]
fn a_bucket_is_reverted_to_an_earlier_time_on_both_servers() {
    succeed(&mut script("suites/tools/revert.py"));
}

#[test]
fn an_exported_configuration_changes_no_setting_on_both_servers() {
    succeed(&mut script("suites/tools/round_trip.py"));
}

#[test]
fn mqtt_works_as_on_nats_server() {
    // On nats-server, the cases only check themselves.
    let sides: &[&str] = test_size::size(&["--side", "nats-rs"], &["--side", "nats-rs"], &[]);
    succeed(script("suites/mqtt/run.py").args(sides));
}

#[test]
fn a_sample_of_mqtt_links_and_clusters_works_in_operator_mode() {
    let cases = ["keeps_its_qos.stream", "stays_with_its_member.resumes"];
    succeed(script("suites/mqtt/run.py").args(["--operator", "--cluster"]).args(cases));
    let tests = [
        "leafnodes_use_the_imports_of_their_hub",
        "a_stream_continues_after_its_leader_was_killed",
        "an_account_needs_a_remote_unless_its_name_is_a_key",
    ];
    succeed(rerun("suites/repeated/in_operator_mode.py").args(tests).env("TEST_SERVERS", "ours"));
}

#[test]
fn the_package_can_be_installed_used_and_removed() {
    let lintian: &[&str] = if test_size::is_long() { &["lintian"] } else { &[] };
    if has_namespaces() && has_programs(&[&["dpkg-deb", "ip", "nc.openbsd", "wget"], lintian].concat()) {
        succeed(Command::new(concat!(env!("CARGO_MANIFEST_DIR"), "/suites/package/run")).arg(support::nats_rs()));
    }
}

#[test]
fn backups_of_changing_streams_are_complete() {
    succeed(script("suites/backups/run.py").arg("making"));
}

#[test]
fn backups_are_checked_and_replace_only_their_own_files() {
    succeed(script("suites/backups/run.py").arg("directories"));
}

#[test]
fn restores_continue_sources_end_at_a_time_and_rename_buckets() {
    succeed(script("suites/backups/run.py").arg("restoring"));
}

#[test]
fn restores_cope_with_leafnodes_devices_and_limits() {
    succeed(script("suites/backups/run.py").arg("incidents"));
}

#[test]
fn restores_end_on_slow_and_broken_lines() {
    succeed(script("suites/backups/run.py").arg("transfers"));
}

#[test]
fn the_links_of_the_manual_lead_somewhere() {
    succeed(&mut script("suites/manual/pages.py"));
}

#[test]
fn the_commands_of_the_manual_work_as_written() {
    if has_namespaces() && has_programs(&["ip", "openssl", "restic"]) {
        succeed(&mut script("suites/manual/run.py"));
    }
}

/// Whole suites once more, with other servers. `.config/nextest.toml` leaves them to a long run.
mod repeated {
    use super::{has_namespaces, has_programs, rerun, script, succeed};

    #[test]
    fn the_official_clients_with_three_replicas() {
        succeed(script("suites/interop/run.py").arg("--replicated"));
    }

    #[test]
    fn async_nats_gets_each_response_in_time() {
        succeed(script("suites/official/run.py").arg("--timed"));
    }

    fn keep_goals_at(scales: &[&str], loads: &str, replicas: &[&str]) {
        let mut command = script("bench/aging/run.py");
        command.args(["--strict", "--scales"]).args(scales).arg("--only").args(loads.split(' '));
        succeed(command.arg("--replicas").args(replicas));
    }

    /// Loads of the benches that have goals. A soak runs them at ten times the sizes of a long run.
    mod loads {
        use super::{keep_goals_at, script, succeed};

        fn keep_goals(loads: &str, replicas: &[&str]) {
            keep_goals_at(scales(), loads, replicas);
        }

        fn scales() -> &'static [&'static str] {
            test_size::size(&["0.01"], &["0.01", "0.1"], &["0.1", "1"])
        }

        fn keep_goals_of_fleets(arguments: &[&str]) {
            succeed(script("bench/fleet/run.py").arg("--scales").args(scales()).arg("--only").args(arguments));
        }

        #[test]
        fn storms_of_logins_end_and_grow_with_their_size() {
            // At full size, the impatient storm of these has no goal, but a ratio.
            keep_goals_of_fleets(&["devices", "--sides", "nats-rs", "nats-server"]);
            keep_goals_of_fleets(&["devices_tls", "devices_bcrypt", "devices_callout", "tenants_resolver"]);
        }

        #[test]
        fn leafnodes_accounts_and_requests_cost_no_more_when_there_are_many() {
            keep_goals_of_fleets(&["leafnodes", "restart", "service"]);
        }

        #[test]
        fn memory_does_not_grow_with_the_load() {
            keep_goals("quiet quiet_unlimited burst burst_wide burst_small slow_syncs stalled_pulls", &["1", "3"]);
        }

        #[test]
        fn bursts_on_other_paths_are_stored_whole() {
            let loads = "burst_websocket burst_imported burst_batches burst_dead_letters";
            keep_goals(&format!("{loads} burst_from_hub burst_from_nats_server burst_gateway"), &["1"]);
        }

        #[test]
        fn reads_and_writes_do_not_grow_with_the_data() {
            keep_goals("lagging lagging_many rare bucket filtered subjects trickle deletion", &["1", "3"]);
        }
    }

    /// The largest sizes, and repetitions that only a soak has time for.
    mod largest {
        use super::{keep_goals_at, rerun, script, succeed};

        /// It needs 35 GB of disk.
        #[test]
        fn bursts_of_ten_times_the_size_are_stored_whole() {
            keep_goals_at(&["10"], "burst burst_wide burst_small", &["1", "3"]);
        }

        #[test]
        fn a_hundred_million_messages_are_served_in_512_mib() {
            keep_goals_at(&["0.1", "1"], "huge", &["1"]);
        }

        #[test]
        fn mqtt_in_a_cluster_in_operator_mode() {
            succeed(script("suites/mqtt/run.py").args(["--operator", "--cluster"]).env("TEST_SIZE", "sample"));
        }

        #[test]
        fn the_tools_with_nats_server_2_12() {
            succeed(rerun("suites/repeated/with_older_nats_server.py").arg("2.12.8"));
        }
    }

    mod slow {
        use super::keep_goals_at;

        #[test]
        fn bursts_of_ten_times_the_size_wait_for_the_slow_syncs_of_one_server() {
            keep_goals_at(&["10"], "slow_syncs", &["1"]);
        }

        #[test]
        fn bursts_of_ten_times_the_size_wait_for_the_slow_syncs_of_a_cluster() {
            keep_goals_at(&["10"], "slow_syncs", &["3"]);
        }
    }

    mod hour {
        use super::{script, succeed};

        #[test]
        fn an_hour_in_use_loses_nothing_and_levels_off() {
            succeed(&mut script("trials/hour_in_use.py"));
        }
    }

    #[test]
    fn disks_that_the_earlier_release_has_filled_are_freed() {
        if has_namespaces() {
            succeed(script("trials/full_disks.py").arg("--last-release"));
        }
    }

    #[test]
    fn the_image_runs_with_podman_compose_and_kubernetes() {
        succeed(&mut script("trials/containers/run.py"));
    }

    #[test]
    fn requests_wait_for_the_recorded_syncs() {
        succeed(&mut script("bench/syncs_in_series.py"));
    }

    #[test]
    fn a_change_flushes_the_device_once_on_ext4() {
        if has_namespaces() && has_programs(&["mkfs.ext4"]) {
            succeed(script("bench/device_flushes.py").arg("ext4"));
        }
    }

    #[test]
    fn a_change_flushes_the_device_once_on_xfs() {
        if has_namespaces() && has_programs(&["mkfs.xfs"]) {
            succeed(script("bench/device_flushes.py").arg("xfs"));
        }
    }

    #[test]
    fn an_oidc_login_costs_at_most_half_more_than_a_nats_jwt() {
        succeed(&mut script("suites/oidc/cost.py"));
    }

    #[test]
    fn the_main_paths_take_the_recorded_instructions_and_system_calls() {
        if has_programs(&["valgrind", "strace"]) {
            succeed(&mut script("bench/counts/run.py"));
        }
    }

    #[test]
    fn no_command_harms_data_in_use_on_nats_server() {
        let size = test_size::size("sample", "sample", "soak");
        succeed(script("suites/tools/in_use/run.py").arg("nats-server").env("TEST_SIZE", size));
    }

    #[test]
    fn a_project_outside_the_checkout_embeds_the_server() {
        // The build takes nearly all the time. Only a soak optimises it, and limits the time of a start.
        let mut command = script("suites/embed/run.py");
        if test_size::size(true, true, false) {
            command.env("CARGO_PROFILE_RELEASE_OPT_LEVEL", "0").env("TEST_SIZE", "sample");
        }
        succeed(&mut command);
    }

    #[test]
    fn mqtt_in_a_cluster() {
        succeed(script("suites/mqtt/run.py").arg("--cluster").env("TEST_SIZE", "sample"));
    }

    #[test]
    fn mqtt_in_operator_mode() {
        succeed(script("suites/mqtt/run.py").arg("--operator").env("TEST_SIZE", "sample"));
    }

    #[test]
    fn links_in_operator_mode() {
        succeed(rerun("suites/repeated/in_operator_mode.py").arg("links::"));
    }

    #[test]
    fn clusters_in_operator_mode() {
        succeed(rerun("suites/repeated/in_operator_mode.py").arg("cluster::"));
    }

    #[test]
    fn the_tools_with_nats_server_2_10() {
        succeed(rerun("suites/repeated/with_older_nats_server.py").arg("2.10.26"));
    }
}
