//! Which web pages may connect. A browser sends the cookies of this server along, whichever page opens the connection.

/// `same_origin` and `allowed_origins`. If both are set, an origin must satisfy both.
#[derive(Clone, Debug, Default)]
pub struct OriginRules {
    requires_same: bool,
    /// `None` allows any. An entry that is not valid allows nothing.
    allowed: Option<Vec<Origin>>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Origin {
    scheme: String,
    host: String,
    port: u16,
}

impl OriginRules {
    /// Compiles the options.
    pub fn new(requires_same: bool, allowed: &[String]) -> Self {
        let allowed = (!allowed.is_empty()).then(|| allowed.iter().filter_map(|url| Origin::parse(url)).collect());
        Self { requires_same, allowed }
    }

    /// Checks the `Origin` of a request to `host`. Only browsers send one, so a request without it passes.
    pub(crate) fn check(&self, origin: &str, host: &str, has_tls: bool) -> Result<(), &'static str> {
        if origin.is_empty() || (!self.requires_same && self.allowed.is_none()) {
            return Ok(());
        }
        let origin = Origin::parse(origin).ok_or("it is not a URL")?;
        if self.requires_same && Origin::new(if has_tls { "https" } else { "http" }, host).as_ref() != Some(&origin) {
            return Err("not same origin");
        }
        if self.allowed.as_ref().is_some_and(|allowed| !allowed.contains(&origin)) {
            return Err("not in the allowed list");
        }
        Ok(())
    }
}

impl Origin {
    fn parse(url: &str) -> Option<Self> {
        let (scheme, rest) = url.split_once("://")?;
        Self::new(scheme, rest.split(['/', '?']).next()?)
    }

    fn new(scheme: &str, authority: &str) -> Option<Self> {
        let scheme = scheme.to_ascii_lowercase();
        let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) => (host, port.parse().ok()?),
            None => (authority, if scheme == "https" { 443 } else { 80 }),
        };
        (!host.is_empty()).then(|| Self { scheme, host: host.to_ascii_lowercase(), port })
    }
}
