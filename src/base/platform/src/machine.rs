//! The machine: its network interfaces and its last start.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// Returns a number that changes with each start of the operating system; `None` on other systems.
pub fn boot_id() -> Option<u128> {
    let text = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    u128::from_str_radix(&text.trim().replace('-', ""), 16).ok()
}

/// The addresses of this machine, as far as the kernel tells without asking interface by interface. On other systems,
/// only the loopback address.
///
/// It reads `/proc/self/net`, because systemd's `ProcSubset=pid` hides the link `/proc/net`.
pub fn interface_addresses() -> Vec<IpAddr> {
    let mut found = vec![IpAddr::V4(Ipv4Addr::LOCALHOST)];
    let routes = std::fs::read_to_string("/proc/self/net/fib_trie").unwrap_or_default();
    let lines: Vec<&str> = routes.lines().map(str::trim).collect();
    for pair in lines.windows(2) {
        if let [address, kind] = pair
            && *kind == "/32 host LOCAL"
            && let Some(ip) = address.strip_prefix("|-- ").and_then(|ip| ip.parse::<Ipv4Addr>().ok())
            && !found.contains(&IpAddr::V4(ip))
        {
            found.push(IpAddr::V4(ip));
        }
    }
    let table = std::fs::read_to_string("/proc/self/net/if_inet6").unwrap_or_default();
    for line in table.lines() {
        let digits = line.split_whitespace().next().and_then(|digits| u128::from_str_radix(digits, 16).ok());
        if let Some(bits) = digits {
            found.push(IpAddr::V6(Ipv6Addr::from_bits(bits)));
        }
    }
    found
}
