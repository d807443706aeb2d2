use super::*;

fn varz() -> Varz {
    let mut varz = Varz::default();
    varz.process.cpu_percent = 12.5;
    varz.process.memory_bytes = 1_000;
    varz.process.start = Timestamp::from_nanos(1_700_000_000_000_000_000);
    varz.process.now = varz.process.start + Duration::from_secs(90);
    varz.traffic.connections.connections = 10;
    varz.traffic.subscriptions = 20;
    varz.listener.auth_required = true;
    varz
}

fn judged(demands: &ServerDemands) -> Check {
    let mut check = Check::new("server", "hub");
    judge_server(&mut check, &varz(), demands);
    check
}

fn limits(warning: f64, critical: f64) -> Limits {
    Limits { warning, critical }
}

#[test]
fn the_nagios_line_has_findings_worst_first_and_values_behind_a_bar() {
    let check = judged(&ServerDemands {
        cpu: limits(10.0, 50.0),
        memory: limits(500.0, 900.0),
        is_auth_required: true,
        ..ServerDemands::default()
    });
    assert_eq!(
        check.to_nagios(),
        "CRITICAL hub Crit:Memory 1000.00 Warn:CPU 12.50 OK:Authentication required | uptime=90.0000s cpu=12%;10;50 \
         mem=1000;500;900 connections=10 subscriptions=20"
    );
    assert_eq!(check.status().exit_status(), 2);
}

#[test]
fn limits_may_be_turned_round_for_numbers_of_things() {
    let few = judged(&ServerDemands { connections: limits(20.0, 5.0), ..ServerDemands::default() });
    assert_eq!(few.status(), CheckStatus::Warning);
    let fewer = judged(&ServerDemands { connections: limits(20.0, 10.0), ..ServerDemands::default() });
    assert_eq!(fewer.status(), CheckStatus::Critical);
    let contradictory = judged(&ServerDemands { cpu: limits(20.0, 10.0), ..ServerDemands::default() });
    assert!(contradictory.to_nagios().contains("Crit:CPU invalid thresholds"));
}

#[test]
fn a_limit_that_is_not_given_is_no_limit() {
    let demands = |warning, critical| ServerDemands {
        cpu: limits(warning, critical),
        connections: limits(warning, critical),
        ..ServerDemands::default()
    };
    for (warning, critical, status) in [
        (100.0, 0.0, CheckStatus::Ok),
        (0.0, 100.0, CheckStatus::Ok),
        (5.0, 0.0, CheckStatus::Warning),
        (0.0, 5.0, CheckStatus::Critical),
    ] {
        assert_eq!(judged(&demands(warning, critical)).status(), status, "{warning} {critical}");
    }
    for (warning, critical, status) in
        [(60.0, 0.0, CheckStatus::Ok), (0.0, 60.0, CheckStatus::Ok), (0.0, 120.0, CheckStatus::Critical)]
    {
        let young = judged(&ServerDemands { uptime: limits(warning, critical), ..ServerDemands::default() });
        assert_eq!(young.status(), status, "{warning} {critical}");
    }
}

#[test]
fn a_range_includes_its_ends() {
    let is_ok = |least, most, value| limits(least, most).judge(value, Bounds::Between) == CheckStatus::Ok;
    assert!(!is_ok(2.0, 5.0, 1.0) && is_ok(2.0, 5.0, 2.0) && is_ok(2.0, 5.0, 5.0) && !is_ok(2.0, 5.0, 6.0));
    assert!(is_ok(2.0, 0.0, 9.0) && is_ok(0.0, 5.0, 0.0));
}

#[test]
fn a_young_server_is_found() {
    let young = judged(&ServerDemands { uptime: limits(120.0, 60.0), ..ServerDemands::default() });
    assert!(young.to_nagios().starts_with("WARNING hub Warn:Up 1m30s"), "{}", young.to_nagios());
    let wrong = judged(&ServerDemands { uptime: limits(60.0, 120.0), ..ServerDemands::default() });
    assert!(wrong.to_nagios().contains("Crit:Up invalid thresholds"));
}

#[test]
fn limits_are_ranges_of_good_values_for_nagios() {
    let demands =
        ServerDemands { uptime: limits(600.0, 60.0), connections: limits(20.0, 5.0), ..ServerDemands::default() };
    let line = judged(&demands).to_nagios();
    assert!(line.contains("uptime=90.0000s;600.0000:;60.0000:") && line.contains("connections=10;20:;5:"), "{line}");
    let metric =
        |bounds, warning, critical| Metric { name: "n", warning, critical, bounds, ..Metric::default() }.to_nagios();
    assert_eq!(metric(Bounds::Between, 2.0, 5.0), "n=0;;2:5");
    assert_eq!(metric(Bounds::Between, 2.0, 0.0), "n=0;;2:");
    assert_eq!(metric(Bounds::AtLeast, 0.0, 5.0), "n=0;;5:");
    assert_eq!(metric(Bounds::AtMost, 3.0, 0.0), "n=0;3");
}

#[test]
fn certificates_are_judged_by_the_time_left() {
    let demands = ServerDemands { certificate: limits(100.0, 10.0), ..ServerDemands::default() };
    let mut check = Check::new("server", "hub");
    let mut varz = varz();
    let now = varz.process.now;
    let after = |seconds| Some(now + Duration::from_secs(seconds));
    varz.statistics.tls_cert_not_after = after(5);
    varz.cluster.link.tls_cert_not_after = after(50);
    varz.gateway.link.tls_cert_not_after = after(500);
    varz.leaf.link.tls_cert_not_after = after(0);
    judge_server(&mut check, &varz, &demands);
    let states: Vec<CheckStatus> = check.findings().map(|(status, _)| status).collect();
    assert_eq!(states, [CheckStatus::Ok, CheckStatus::Warning, CheckStatus::Critical, CheckStatus::Critical]);
    assert!(judged(&demands).to_nagios().contains("no TLS certificates found"));
    let half = ServerDemands { certificate: limits(100.0, 0.0), ..ServerDemands::default() };
    assert!(judged(&half).to_nagios().contains("requires both"));
}

#[test]
fn prometheus_gets_gauges_in_order() {
    let text = judged(&ServerDemands::default()).to_prometheus("nats_server_check");
    let names: Vec<&str> = text.lines().filter_map(|line| line.strip_prefix("# TYPE ")).collect();
    assert_eq!(names.first(), Some(&"nats_server_check_server_connections gauge"));
    assert!(names.is_sorted(), "{names:?}");
    assert!(text.contains("nats_server_check_server_mem{item=\"hub\"} 1000\n"), "{text}");
    assert!(text.contains("nats_server_check_server_status_code{item=\"hub\",status=\"OK\"} 0\n"), "{text}");
}

#[test]
fn json_has_the_names_of_the_official_tool() {
    let json = serde_json::to_value(judged(&ServerDemands { cpu: limits(10.0, 50.0), ..ServerDemands::default() }))
        .expect("plain data");
    assert_eq!(json["status"], "WARNING");
    assert_eq!(json["check_suite"], "server");
    assert_eq!(json["check_name"], "hub");
    assert_eq!(json["warning"][0], "CPU 12.50");
    assert_eq!(json["perf_data"][1]["value"], 12.5);
    assert_eq!(json["perf_data"][2]["value"], 1000);
    assert!(json.get("critical").is_none());
}

#[test]
fn outside_text_stays_on_its_line() {
    let mut check = Check::new("request", "a\nb");
    check.critical("x | y\r\nz");
    assert_eq!(check.to_nagios(), "CRITICAL a b Crit:x / y  z");
}
