//! [`Proxies`]: which proxy a request goes through.
//!
//! Source: Go's documentation of `net/http.ProxyFromEnvironment` and `golang.org/x/net/http/httpproxy.Config`.

use std::net::IpAddr;
use std::sync::LazyLock;

use ureq::Proxy;
use ureq::http::Uri;
use ureq::http::uri::Scheme;

/// The proxies for HTTP and HTTPS. The default has none.
#[derive(Clone, Debug, Default)]
pub struct Proxies {
    http: Option<Proxy>,
    https: Option<Proxy>,
    /// The value of `NO_PROXY`, in lower case.
    exceptions: String,
}

impl Proxies {
    /// Returns those of `HTTP_PROXY`, `HTTPS_PROXY` and `NO_PROXY`, or of the same names in lower case.
    pub fn from_environment() -> Self {
        static PROXIES: LazyLock<Proxies> = LazyLock::new(|| Proxies::from_variables(|name| std::env::var(name).ok()));
        PROXIES.clone()
    }

    pub(crate) fn from_variables(variable: impl Fn(&str) -> Option<String>) -> Self {
        let value = |name: &str| {
            [variable(name), variable(&name.to_ascii_lowercase())].into_iter().flatten().find(|text| !text.is_empty())
        };
        let proxy = |name: &str| {
            // In Go, a SOCKS proxy always resolves the name.
            let proxy = Proxy::new(&value(name)?.replacen("socks5://", "socks5h://", 1));
            proxy.inspect_err(|_| tracing::warn!("Ignoring {name}: it is not the URL of a proxy")).ok()
        };
        Self {
            http: proxy("HTTP_PROXY"),
            https: proxy("HTTPS_PROXY"),
            exceptions: value("NO_PROXY").unwrap_or_default().to_ascii_lowercase(),
        }
    }

    pub(crate) fn for_url(&self, url: &Uri) -> Option<Proxy> {
        let (proxy, default_port) =
            if url.scheme() == Some(&Scheme::HTTPS) { (&self.https, 443) } else { (&self.http, 80) };
        let host = url.host()?.trim_matches(['[', ']']).to_ascii_lowercase();
        let port = url.port_u16().unwrap_or(default_port);
        let is_local = host == "localhost" || ip_of(&host).is_some_and(|ip| ip.is_loopback());
        let is_direct = is_local || self.exceptions.split(',').any(|exception| covers(exception.trim(), &host, port));
        proxy.clone().filter(|_| !is_direct)
    }
}

/// Whether an entry of `NO_PROXY` covers a server. It is `*`, a network, or an address or domain with an optional port.
fn covers(exception: &str, host: &str, port: u16) -> bool {
    if exception == "*" {
        return true;
    }
    if let Some((network, prefix_bits)) = exception.split_once('/') {
        return is_in_network(host, network, prefix_bits).unwrap_or(false);
    }
    let name = match exception.rsplit_once(':').filter(|_| ip_of(exception).is_none()) {
        Some((name, only_port)) if only_port.parse() == Ok(port) => name.trim_matches(['[', ']']),
        Some(_) => return false,
        None => exception,
    };
    if name.is_empty() || ip_of(host).is_some() {
        return ip_of(name).is_some_and(|ip| Some(ip) == ip_of(host));
    }
    match name.strip_prefix("*.").or_else(|| name.strip_prefix('.')) {
        Some(parent) => host.ends_with(&format!(".{parent}")),
        None => host == name || host.ends_with(&format!(".{name}")),
    }
}

fn is_in_network(host: &str, network: &str, prefix_bits: &str) -> Option<bool> {
    let equal_bits = match (ip_of(host)?, ip_of(network)?) {
        (IpAddr::V4(host), IpAddr::V4(network)) => (host.to_bits() ^ network.to_bits()).leading_zeros(),
        (IpAddr::V6(host), IpAddr::V6(network)) => (host.to_bits() ^ network.to_bits()).leading_zeros(),
        (IpAddr::V4(_), IpAddr::V6(_)) | (IpAddr::V6(_), IpAddr::V4(_)) => return None,
    };
    Some(equal_bits >= prefix_bits.parse::<u32>().ok()?)
}

fn ip_of(text: &str) -> Option<IpAddr> {
    text.parse::<IpAddr>().ok().map(|ip| ip.to_canonical())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn port_of_proxy(variables: &[(&str, &str)], url: &str) -> Option<u16> {
        let variable = |name: &str| variables.iter().find(|(key, _)| *key == name).map(|(_, value)| value.to_string());
        Proxies::from_variables(variable).for_url(&url.parse().unwrap()).map(|proxy| proxy.port())
    }

    #[test]
    fn each_scheme_has_its_variable_and_upper_case_comes_first() {
        let variables =
            [("HTTP_PROXY", "p:1"), ("http_proxy", "p:2"), ("HTTPS_PROXY", ""), ("https_proxy", "socks5://p:3")];
        assert_eq!(port_of_proxy(&variables, "http://a.test"), Some(1));
        assert_eq!(port_of_proxy(&variables, "https://a.test"), Some(3));
        assert_eq!(port_of_proxy(&[("HTTP_PROXY", "p:1"), ("ALL_PROXY", "p:2")], "https://a.test"), None);
        assert_eq!(port_of_proxy(&[("HTTP_PROXY", "not a URL")], "http://a.test"), None);
    }

    #[test]
    fn loopback_and_the_exceptions_have_no_proxy() {
        for (exceptions, direct, proxied) in [
            ("", "localhost:1 127.0.0.2 [::1] [::ffff:127.0.0.1]", "a.test a.test. 192.0.2.1"),
            ("*", "a.test 192.0.2.1", ""),
            ("x.test, A.test", "a.test b.A.test:1", "ba.test test"),
            (".a.test,*.b.test", "x.a.test x.b.test", "a.test b.test"),
            ("a.test:80,192.0.2.1:1,[2001:db8::1]:1", "a.test 192.0.2.1:1 [2001:db8::1]:1", "a.test:1 192.0.2.1"),
            ("192.0.2.1,2001:db8::1,2.2", "192.0.2.1:1 [2001:db8:0::1]", "192.0.2.2 [2001:db8::2]"),
            ("192.0.2.0/25,2001:db8::/48,a/b", "192.0.2.127 [2001:db8::1]", "192.0.2.128 [2001:db8:1::1] a"),
        ] {
            let has_proxy = |host: &str| {
                port_of_proxy(&[("http_proxy", "p:1"), ("no_proxy", exceptions)], &format!("http://{host}")).is_some()
            };
            assert_eq!(direct.split_whitespace().find(|host| has_proxy(host)), None, "{exceptions}");
            assert_eq!(proxied.split_whitespace().find(|host| !has_proxy(host)), None, "{exceptions}");
        }
    }
}
