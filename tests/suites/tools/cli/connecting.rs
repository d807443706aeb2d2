//! Ways to log in, and what is said when it fails.

use std::time::Duration;

use support::{Implementation, Launch, Server, TestAuthority, free_port, wait_until};

use crate::tools::run::finish;
use crate::tools::run::tool::{Tool, go_server};

#[test]
fn users_tokens_and_addresses_log_in() {
    let server = go_server("authorization { users: [{user: u, password: \"p@1\"}] }");
    let tool = Tool::of(&server);
    tool.run("pub a b --user u --password p@1", &[]).succeeds();
    tool.run("pub a b --server {}", &[&format!("nats://u:p%401@{}", server.address())]).succeeds();
    let mut by_variables = tool.command("pub a b", &[]);
    by_variables.env("NATS_USER", "u").env("NATS_PASSWORD", "env://SECRET").env("SECRET", "p@1");
    finish(by_variables).succeeds();
    let refused = tool.run("pub a b --user u --password wrong", &[]);
    refused.fails(7, "hint: the server does not accept this user and password");
    assert!(!refused.stderr.contains("wrong"));
    tool.run("pub a b", &[]).fails(7, "hint: the server requires a login: --user");
    tool.run("pub a b --user u", &[]).fails(7, "a user name without a password is sent as a token: add --password");
    tool.run("pub a b --user u --password env://NOPE", &[]).fails(1, "NOPE is not set");

    let server = go_server("authorization { token: tok }");
    let tool = Tool::of(&server);
    tool.run("pub a b --user tok", &[]).succeeds();
    tool.run("pub a b --token tok", &[]).succeeds();
    tool.run("pub a b --server {}", &[&format!("nats://tok@{}", server.address())]).succeeds();
}

#[test]
fn refused_credentials_and_missing_rights_have_one_status_in_all_commands() {
    let server = go_server(
        r#"authorization { users: [
            {user: u, password: p}
            {user: mute, password: p, permissions: {publish: {deny: ">"}, subscribe: {deny: ">"}}}
        ] }"#,
    );
    let tool = Tool::of(&server);
    let address = server.address().to_string();
    let commands = [
        "pub a b",
        "req a b",
        "reply a b --count 1",
        "sub a --count 1",
        "latency --duration 1s --server-b {}",
        "trace a",
        "traffic a --count 1",
        "events --all --count 1",
        "bench pub a --msgs 1 --no-progress",
        "bench sub a --msgs 1 --no-progress",
        "bench service request a --msgs 1 --no-progress",
        "server ls",
        "server ping",
        "server info",
        "server report accounts",
        "server request variables",
        "server watch servers --count 1",
        "service ls",
        "wait responder a --deadline 5s",
        "wait message a --deadline 5s",
    ];
    for command in commands {
        for login in ["--user u --password wrong", "--user mute --password p"] {
            let rest = if command.ends_with("{}") { vec![address.as_str()] } else { Vec::new() };
            let done = tool.run(&format!("{command} --timeout 2s {login}"), &rest);
            assert_eq!(done.status, 7, "{command} {login}: {done:?}");
        }
    }
    tool.run("rtt 1 --user u --password wrong", &[]).fails(7, "hint: the server does not accept this user");
    tool.run("wait server --deadline 5s --user u --password wrong", &[]).fails(7, "cannot connect");
}

#[test]
fn nkeys_log_in_from_files_and_references() {
    // The example of the documentation.
    let seed = "SUACSSL3UAHUDXKFSNVUZRF5UHPMWZ6BFDTJ7M6USDXIEDNPPQYYYCU3VY";
    let public = "UDXU4RCSJNZOIQHZNWXHXORDPRTGNJAHAHFRGZNEEJCPQTT2M7NLCNF4";
    let server = go_server(&format!("authorization {{ users: [{{nkey: {public}}}] }}"));
    let tool = Tool::of(&server);
    let file = tool.folder().join("user.nk");
    std::fs::write(&file, format!("# a comment\n{seed}\n")).expect("written");
    tool.run("pub a b --nkey {}", &[file.to_str().expect("text")]).succeeds();
    let mut by_variable = tool.command("pub a b --nkey env://SEED", &[]);
    by_variable.env("SEED", seed);
    finish(by_variable).succeeds();
    tool.run("pub a b --nkey /no/such/file", &[]).fails(3, "cannot read /no/such/file");
    let other = "SUAACAQDAQCQMBYIBEFAWDANBYHRAEISCMKBKFQXDAMRUGY4DUPB6IC5CQ";
    std::fs::write(&file, other).expect("written");
    tool.run("pub a b --nkey {}", &[file.to_str().expect("text")]).fails(7, "hint: the server does not know this nkey");
    tool.run("pub a b --nkey vault://x", &[]).fails(1, "unknown scheme");
    tool.run("pub a b", &[]).fails(7, "cannot connect");
}

#[test]
fn certificates_are_checked_and_shown() {
    let authority = TestAuthority::new("test authority").expect("an authority");
    let certificate = authority.issue("server", &["localhost", "127.0.0.1"]).expect("a certificate");
    let client = authority.issue("client", &["client.test"]).expect("a certificate");
    let launch = Launch::new(Implementation::NatsServer)
        .file("ca.pem", authority.certificate_pem())
        .file("cert.pem", certificate.certificate_pem.clone())
        .file("key.pem", certificate.key_pem.clone())
        .config("tls { cert_file: \"@DIR@/cert.pem\", key_file: \"@DIR@/key.pem\", ca_file: \"@DIR@/ca.pem\", verify: true }")
        .ready_when_listening();
    let server = launch.start().expect("nats-server starts");
    let tool = Tool::of(&server);
    let write = |name: &str, content: &str| {
        let path = tool.folder().join(name);
        std::fs::write(&path, content).expect("written");
        path.to_str().expect("text").to_owned()
    };
    let ca = write("ca.pem", authority.certificate_pem());
    let cert = write("cert.pem", &client.certificate_pem);
    let key = write("key.pem", &client.key_pem);
    tool.run("pub a b --tlsca {} --tlscert {} --tlskey {}", &[&ca, &cert, &key]).succeeds();
    tool.run("pub a b --tlscert {} --tlskey {}", &[&cert, &key])
        .fails(1, "hint: name the trusted authority with --tlsca");
    tool.run("pub a b --tlsfirst --tlsca {}", &[&ca]).fails(1, "hint: the server does not expect TLS at this point");
    tool.run("pub a b --tlscert {}", &[&cert]).fails(2, "needs both a certificate file and a key file");
    tool.run("pub a b --tlsca /no/such/file", &[]).fails(3, "cannot read /no/such/file");
}

/// `openssl req -x509` makes certificates of authorities, which sign themselves, and `openssl x509 -req` some of version 1. These
/// two are of that kind, valid until 2120: `server.pem` has signed itself and `client.pem`.
#[test]
fn certificates_that_go_programs_accept_are_accepted() {
    let file = |name: &str| format!("{}/suites/tools/cli/certificates/{name}", env!("CARGO_MANIFEST_DIR"));
    let [ca, cert, key] = ["server.pem", "client.pem", "client-key.pem"].map(file);
    let config = format!(
        "https: \"127.0.0.1:@HTTP_PORT@\"\ntls {{ cert_file: {ca:?}, key_file: {:?}, ca_file: {ca:?}, verify: true }}",
        file("server-key.pem")
    );
    let launch = Launch::new(Implementation::NatsServer).config(config).ready_when_listening();
    let server = launch.start().expect("nats-server starts");
    let tool = Tool::of(&server);
    tool.run("pub a b --tlsca {} --tlscert {} --tlskey {}", &[&ca, &cert, &key]).succeeds();
    let monitoring = format!("https://localhost:{}", server.http_port());
    tool.run("top --once --http {} --cacert {} --cert {} --key {}", &[&monitoring, &ca, &cert, &key]).succeeds();
    let other = file("server-key.pem");
    tool.run("pub a b --tlscert {} --tlskey {}", &[&cert, &other]).fails(2, "the key does not match the certificate");
    let unknown = tool.run("pub a b --tlscert {} --tlskey {}", &[&cert, &key]);
    assert_ne!(unknown.status, 0, "an authority that is not trusted: {unknown:?}");
}

#[test]
fn a_cluster_with_tls_is_followed_to_the_addresses_that_it_advertises() {
    let authority = TestAuthority::new("test authority").expect("an authority");
    let certificate = authority.issue("server", &["localhost"]).expect("a certificate");
    let routes = [(); 2].map(|()| free_port().expect("a port"));
    let start = |name: &str, own: u16, other: u16| {
        let config = format!(
            r#"server_name: {name}
listen: "127.0.0.1:@PORT@"
client_advertise: "127.0.0.1:@PORT@"
tls {{ cert_file: "@DIR@/cert.pem", key_file: "@DIR@/key.pem" }}
cluster {{ name: C, listen: "127.0.0.1:{own}", routes: ["nats-route://127.0.0.1:{other}"] }}"#
        );
        let launch = Launch::new(Implementation::NatsServer)
            .file("cert.pem", certificate.certificate_pem.clone())
            .file("key.pem", certificate.key_pem.clone())
            .config(config)
            .ready_when_listening();
        launch.start().expect("nats-server starts")
    };
    let (first, second) = (start("ONE", routes[0], routes[1]), start("TWO", routes[1], routes[0]));
    let by_name = |server: &Server| format!("tls://localhost:{}", server.address().port());
    let tool = Tool::with_url(&by_name(&first));
    let ca = tool.folder().join("ca.pem");
    std::fs::write(&ca, authority.certificate_pem()).expect("written");
    let ca = ca.to_str().expect("text");
    let send = |server: &Server| tool.run("req a.b hello --timeout 2s --tlsca {} -s {}", &[ca, &by_name(server)]);
    // It reaches the other server when the routes are connected, and then its clients know the addresses.
    let _listener = tool.start("reply a.b --echo --tlsca {}", &[ca]);
    let heard = |server: &Server| {
        wait_until("a response", Duration::from_secs(20), || Ok((send(server).status == 0).then_some(())))
            .expect("it is heard");
    };
    heard(&second);
    // It measures addresses of a name.
    tool.run("rtt 1 --tlsca {} -s {}", &[ca, &format!("localhost:{}", second.address().port())]).succeeds();
    drop(first);
    heard(&second);
}

#[test]
fn a_running_command_reports_a_refusal_and_reads_renewed_files() {
    let [first, second] = ["first", "second"].map(|name| TestAuthority::new(name).expect("an authority"));
    let folder = tempfile::tempdir().expect("a folder");
    let path = |name: &str| folder.path().join(name).display().to_string();
    let issue = |authority: &TestAuthority, holder: &str| {
        let certificate = authority.issue(holder, &["127.0.0.1"]).expect("a certificate");
        for (part, content) in
            [("ca", authority.certificate_pem()), ("cert", &certificate.certificate_pem), ("key", &certificate.key_pem)]
        {
            std::fs::write(path(&format!("{holder}-{part}")), content).expect("written");
        }
    };
    issue(&first, "server");
    issue(&first, "client");
    std::fs::write(path("token"), "old-token\n").expect("written");
    let [ca, cert, key] = ["server-ca", "server-cert", "server-key"].map(path);
    let config = format!(
        "tls {{ ca_file: {ca:?}, cert_file: {cert:?}, key_file: {key:?}, verify: true }}\nauthorization {{ token: old-token }}"
    );
    let launch = Launch::new(Implementation::NatsServer).config(config).ready_when_listening();
    let mut server = launch.start().expect("nats-server starts");
    let [ca, cert, key] = ["client-ca", "client-cert", "client-key"].map(path);
    let token = format!("file://{}", path("token"));
    let tool = Tool::of(&server);
    let commands = ["events", "reply a b"].map(|command| {
        tool.start(
            &format!("{command} --tlsca {{}} --tlscert {{}} --tlskey {{}} --token {{}}"),
            &[&ca, &cert, &key, &token],
        )
    });
    let wait_for = |text| commands.iter().for_each(|command| command.wait_for(text));
    wait_for("Listening");

    server.kill().expect("it runs");
    issue(&second, "server");
    let config = std::fs::read_to_string(server.config_path()).expect("it exists");
    std::fs::write(server.config_path(), config.replace("old-token", "new-token")).expect("written");
    server.restart().expect("it starts again");
    wait_for("cannot reconnect: invalid peer certificate");
    issue(&second, "client");
    wait_for("cannot reconnect: authorization violation");
    std::fs::write(path("token"), "new-token\n").expect("written");
    wait_for("Connected again");
}

#[test]
fn servers_that_do_not_answer_have_a_status_of_their_own() {
    let tool = Tool::with_url("127.0.0.1:1");
    tool.run("pub a b", &[]).fails(6, "hint: check that the server is running");
    tool.run("pub a b --server nats://h:port", &[]).fails(2, "is not a server address");
    tool.run("pub a b --socks-proxy http://127.0.0.1:1", &[]).fails(2, "is not a proxy address");
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = silent.local_addr().expect("bound").to_string();
    tool.run("pub a b --timeout 300ms --server {}", &[&address]).fails(6, "within 300ms");
}

#[test]
fn the_second_of_two_servers_is_tried() {
    let server = go_server("");
    let tool = Tool::with_url(&format!("127.0.0.1:1,{}", server.address()));
    tool.run("pub a b", &[]).succeeds();
    let done = tool.run("rtt 1 -o json", &[]);
    assert_eq!(done.status, 9, "one of two failed: {done:?}");
}

#[test]
fn a_silent_server_leaves_time_for_the_next() {
    let server = go_server("");
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let silent = silent.local_addr().expect("bound");
    let tool = Tool::with_url(&format!("{silent},{silent},{}", server.address()));
    // A full second for each silent server would leave no time.
    tool.run("pub a b --timeout 2s", &[]).succeeds();
}

#[test]
fn every_address_has_its_own_login() {
    let server = go_server("authorization { users: [{user: u, password: p}] }");
    let address = server.address();
    let tool = Tool::with_url(&format!("nats://other:secret@127.0.0.1:1,nats://u:p@{address}"));
    tool.run("pub a b", &[]).succeeds();
    // A server that rejects its login is followed by the next one, too.
    tool.run("pub a b -s {}", &[&format!("nats://other:secret@{address},nats://u:p@{address}")]).succeeds();
    tool.run("pub a b -s {}", &[&format!("nats://u:p@127.0.0.1:1,{address}")]).succeeds();
    tool.run("rtt 1 -s {}", &[&format!("nats://u:p@{address},{address}")]).succeeds();
    tool.run("pub a b -s {}", &[&format!("nats://u:x@{address},127.0.0.1:1")])
        .fails(7, "hint: the server does not accept this user");
}

#[test]
fn secrets_are_not_in_the_list_of_processes() {
    let server = go_server("authorization { users: [{user: u, password: canary}] }");
    let tool = Tool::of(&server);
    for login in ["--user u --password canary", "--user=u --password=canary", "-s nats://u:canary@ADDRESS"] {
        let login = login.replace("ADDRESS", &server.address().to_string());
        let mut subscriber = tool.start(&format!("sub subject --raw {login}"), &[]);
        // It has logged in when it gets something.
        wait_until("the message", Duration::from_secs(30), || {
            let sent = tool.run("req subject hello --user u --password canary --timeout 1s", &[]);
            Ok((!sent.stderr.contains("no responders")).then_some(()))
        })
        .expect("it subscribes");
        assert_eq!(subscriber.read_line(), "hello");
        let shown = subscriber.process().arguments().expect("it runs");
        assert!(shown.contains("sub subject --raw") && shown.contains("****") && !shown.contains("canary"), "{shown}");
    }
}
