//! Blocks of configuration files. `more` is further text inside the block.

/// The password of every user is `pw`.
pub const ACCOUNTS: &str = "
    accounts {
        ONE { users: [{ user: one, password: pw }] }
        TWO { users: [{ user: two, password: pw }] }
        SYS { users: [{ user: sys, password: pw }] }
    }
    system_account: SYS";

/// The kind of a connection between two servers.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Route,
    Leaf,
    Gateway,
}

pub const KINDS: &[Kind] = &[Kind::Route, Kind::Leaf, Kind::Gateway];

impl Kind {
    /// The name of the port in addresses such as `A.route`.
    pub fn port(self) -> &'static str {
        match self {
            Self::Route => "route",
            Self::Leaf => "leaf",
            Self::Gateway => "gateway",
        }
    }

    /// The number of connections between a pair of servers with [`ACCOUNTS`].
    pub fn connections(self) -> usize {
        match self {
            Self::Route => 4,
            Self::Leaf => 3,
            Self::Gateway => 2,
        }
    }

    /// The block of the first server of a pair.
    pub fn accepting(self, more: &str) -> String {
        match self {
            Self::Route => cluster("C", &[], more),
            Self::Leaf => hub(more),
            Self::Gateway => gateway("GA", &[], more),
        }
    }

    /// The block of the second server of a pair, which connects to `server`.
    pub fn soliciting(self, server: &str, more: &str) -> String {
        match self {
            Self::Route => cluster("C", &[server], more),
            Self::Leaf => spoke(
                &["one", "two", "sys"]
                    .map(|user| remote(user, server, &format!("account: {}\n{more}", user.to_uppercase()))),
            ),
            Self::Gateway => gateway("GB", &[("GA", server)], more),
        }
    }
}

/// A `cluster` block with routes to these servers. `name` may be empty.
pub fn cluster(name: &str, routes: &[&str], more: &str) -> String {
    let name = if name.is_empty() { String::new() } else { format!("name: {name}") };
    let routes: Vec<String> = routes.iter().map(|server| url(server, "route")).collect();
    format!("cluster {{\n{name}\nlisten: \"<route>\"\nroutes: [{}]\n{more}\n}}", routes.join(", "))
}

/// A `gateway` block; `others` are the names of other clusters, each with one of its servers.
pub fn gateway(name: &str, others: &[(&str, &str)], more: &str) -> String {
    let entry = |(name, server): &(&str, &str)| format!("{{ name: {name}, url: {} }}", url(server, "gateway"));
    let others: Vec<String> = others.iter().map(entry).collect();
    format!(
        "gateway {{\nname: {name}\nlisten: \"<gateway>\"\ngateways: [{}]\nconnect_retries: 60\n{more}\n}}",
        others.join(", ")
    )
}

/// A `leafnodes` block that accepts connections.
pub fn hub(more: &str) -> String {
    // The default timeouts are too short for a busy machine.
    let more = match more.contains("authorization") {
        true if more.contains("authorization { timeout") => more.into(),
        true => more.replace("authorization {", "authorization { timeout: 60,"),
        false => format!("authorization {{ timeout: 60 }}\n{more}"),
    };
    format!("leafnodes {{\nlisten: \"<leaf>\"\n{more}\n}}")
}

/// A `leafnodes` block that only solicits connections.
pub fn spoke(list: &[String]) -> String {
    format!("leafnodes {{\n{}\n}}", remotes(list))
}

pub fn remotes(list: &[String]) -> String {
    format!("remotes: [{}]", list.join(", "))
}

/// A leafnode remote that logs in to `server` as `user`, which may be empty.
pub fn remote(user: &str, server: &str, more: &str) -> String {
    let server = if user.is_empty() { server.into() } else { format!("{user}:pw@{server}") };
    format!("{{\nurl: {}\nfirst_info_timeout: \"60s\"\n{more}\n}}", url(&server, "leaf"))
}

/// `server` is a name, with or without `user:password@` before it.
fn url(server: &str, port: &str) -> String {
    let (login, server) = server.split_at(server.find('@').map_or(0, |at| at + 1));
    format!("\"nats://{login}<{server}.{port}>\"")
}
