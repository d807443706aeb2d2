//! The decision about a connecting client: evidence in, account and permissions or a reason out.
//!
//! There is one way in. The first verb of a client that sends no CONNECT is judged by the same function, with
//! [`Evidence::nothing`].

mod callout;
mod decision;
mod distinguished_name;
mod evidence;
pub(crate) mod oidc;
mod proxy;
mod secret;
mod table;
mod user_jwt;

use std::collections::BTreeMap;
use std::sync::Arc;

use jwt::decode_signature;

pub use callout::{Callout, CalloutConnect, CalloutError, CalloutReply};
pub use decision::{Decision, DenyReason, Grant, HashResults, Login, PasswordCheck, Renewal};
pub use distinguished_name::CertificateAttribute;
pub use evidence::{ConnectEvidence, Evidence, PeerIdentity, ProxyEvidence};
pub use proxy::TrustedProxies;
pub use secret::is_bcrypt;
use secret::{Decoy, Secret, find_plain};
use table::{Proof, UserEntry, UserTable};
pub use user_jwt::{JwtUser, OperatorMode, PendingLogin, check_user, issuer_account, user_permissions};

use crate::account::{AccountConfig, AccountName};
use crate::error::AuthError;
use crate::passwords::Passwords;
use crate::permissions::{Permissions, PermissionsConfig};
use crate::user::{AuthCalloutConfig, AuthConfig, ConnectionType, Credential};

/// What the authenticator has to know beside users and accounts.
#[derive(Clone, Debug, Default)]
pub struct AuthContext {
    /// The configured system account; `None` if the file names none.
    pub system_account: Option<AccountName>,
    /// The file has an `authorization` block, whatever is in it.
    pub is_authorization_defined: bool,
    /// The ways to connect on whose listener `verify_and_map` is on; clients inside the process count as standard.
    pub certificate_mapped: Vec<ConnectionType>,
}

/// The token or the single user of `authorization`.
#[derive(Clone, Debug)]
enum Simple {
    None,
    Token(Arc<UserEntry>),
    User(Arc<UserEntry>),
}

/// Decides about connecting clients; immutable, made anew for each configuration.
#[derive(Debug)]
pub struct Authenticator {
    table: UserTable,
    simple: Simple,
    no_auth_user: Option<Arc<str>>,
    /// Only the system account has users: everybody else is let into the global account.
    is_system_account_only: bool,
    is_proxy_required: bool,
    certificate_mapped: Vec<ConnectionType>,
    /// `None` if no password is a hash.
    decoy: Option<Decoy>,
    unrestricted: Arc<Permissions>,
    operator: Option<OperatorMode>,
    /// The service that decides about the logins here.
    callout: Option<AuthCalloutConfig>,
    /// The service of the server, also if it does not decide about the logins here.
    service: Option<AuthCalloutConfig>,
    /// The configured accounts that a callout may assign, with their default permissions.
    callout_accounts: BTreeMap<AccountName, Option<PermissionsConfig>>,
    issuers: Vec<oidc::Issuer>,
    /// Those that decide instead of this one about the connections of a port.
    ports: Vec<(ConnectionType, Arc<Self>)>,
}

impl Authenticator {
    /// Compiles a configuration.
    ///
    /// `proxy_required` of `authorization` holds for everybody. Observed: nats-server 2.15.1 asks only the token and the
    /// single user for it. The default permissions of `authorization` are for users, not for the token or single user.
    ///
    /// # Errors
    /// A rule of a user's permissions that is not valid, a user or nkey that is there twice, or a `no_auth_user` that
    /// is neither user nor nkey.
    pub fn compile(config: &AuthConfig, accounts: &[AccountConfig], context: &AuthContext) -> Result<Self, AuthError> {
        let table = UserTable::compile(config, accounts)?;
        let no_auth_user: Option<Arc<str>> = config.no_auth_user.as_deref().map(Arc::from);
        if let Some(name) = &no_auth_user {
            if !table.has_users() && !table.has_nkeys() {
                return Err(AuthError::NoAuthUserAlone { user: name.as_ref().into() });
            }
            if table.user(name).is_none() && table.nkey(name).is_none() {
                return Err(AuthError::NoAuthUserUnknown { user: name.as_ref().into() });
            }
        }
        let unrestricted = Arc::new(Permissions::unrestricted());
        let simple_entry = |name: &str, secret: &Passwords| {
            Arc::new(UserEntry::simple(name, secret, Arc::clone(&unrestricted), config.proxy_required))
        };
        let simple = match (&config.token, &config.single_user) {
            (Some(token), _) if !token.is_blank() => Simple::Token(simple_entry("", token)),
            (_, Some((user, password))) if !user.is_empty() => Simple::User(simple_entry(user, password)),
            (_, _) => Simple::None,
        };
        let built_in = [AccountName::GLOBAL, AccountName::SYSTEM].map(|name| (AccountName::new(name), None));
        let configured = accounts.iter().map(|account| (account.name.clone(), account.default_permissions.clone()));
        Ok(Self {
            operator: None,
            ports: Vec::new(),
            issuers: oidc::Issuer::compile_all(config, accounts)?,
            callout: config.callout.clone(),
            service: config.callout.clone(),
            callout_accounts: built_in.into_iter().chain(configured).take_while(|_| config.callout.is_some()).collect(),
            is_system_account_only: is_system_account_only(config, accounts, context),
            decoy: decoy_of(config),
            table,
            simple,
            no_auth_user,
            is_proxy_required: config.proxy_required,
            certificate_mapped: context.certificate_mapped.clone(),
            unrestricted,
        })
    }

    /// Switches to operator mode, in which only JWTs are accepted.
    #[must_use]
    pub fn with_operator(self, operator: Option<OperatorMode>) -> Self {
        Self { operator, ..self }
    }

    /// Keeps the users of a port that needs no callout from the requests to the server's `service`.
    #[must_use]
    pub fn beside_service(self, service: Option<AuthCalloutConfig>) -> Self {
        Self { service, ..self }
    }

    /// Leaves connections of some types to the authenticator of a port that has its own user, token or `no_auth_user`.
    #[must_use]
    pub fn with_port(mut self, types: &[ConnectionType], port: Self) -> Self {
        let port = Arc::new(port);
        self.ports.extend(types.iter().map(|connection_type| (*connection_type, Arc::clone(&port))));
        self
    }

    /// The authenticator that decides about connections of a type. [`Self::authenticate`] and [`Self::renew`] find it themselves.
    pub fn of_type(&self, connection_type: ConnectionType) -> &Self {
        self.port(connection_type).unwrap_or(self)
    }

    fn port(&self, connection_type: ConnectionType) -> Option<&Self> {
        self.ports.iter().find(|(own, _)| *own == connection_type).map(|(_, port)| &**port)
    }

    /// Whether clients have to make themselves known at all.
    pub fn is_required(&self) -> bool {
        let is_simple = !matches!(self.simple, Simple::None);
        is_simple
            || self.takes_jwts()
            || self.takes_oidc_tokens()
            || self.is_system_account_only
            || self.table.has_users()
            || self.table.has_nkeys()
    }

    /// Whether anyone gets into the global account, because there are no logins, or only those of the system account.
    pub fn has_no_logins(&self) -> bool {
        !self.is_required() || self.is_system_account_only
    }

    /// `auth_required` of INFO: false too where clients without credentials become the `no_auth_user`.
    ///
    /// Observed: nats-server 2.15.1 says true where only the system account has users, and lets everybody in.
    pub fn announces_required(&self) -> bool {
        self.is_required() && self.no_auth_user.is_none()
    }

    /// Whether a configured user that has published to a subject earlier still exists, and may still do so. `true` if the
    /// configuration does not list all users. The client of an OIDC token has no user name here.
    pub fn may_still_publish(&self, user: &str, subject: &[u8]) -> bool {
        let entry = self.table.user(user).or_else(|| self.table.nkey(user));
        let is_unlisted = !self.table.has_users() || (user.is_empty() && self.takes_oidc_tokens());
        self.takes_jwts() || entry.map_or(is_unlisted, |entry| entry.permissions.may_publish(subject))
    }

    /// The `name` of the user with this nkey, if it has one.
    pub fn name_of_nkey(&self, key: &str) -> Option<&str> {
        self.table.nkey(key)?.alias.as_deref()
    }

    /// What a configured user gets once it has proven itself. `name` is a user name, an nkey, or the `name` of an nkey user.
    ///
    /// # Errors
    /// [`DenyReason::UserUnknown`], or [`DenyReason::CalloutFailed`] if an auth callout decides about the user instead.
    pub fn grant_of_user(&self, name: &str) -> Result<Grant, DenyReason> {
        let single = match &self.simple {
            Simple::User(entry) if *entry.name == *name => Some(entry),
            Simple::User(_) | Simple::Token(_) | Simple::None => None,
        };
        let listed = self.table.user(name).or_else(|| self.table.nkey(name)).or_else(|| self.table.by_alias(name));
        let Some(entry) = listed.or(single) else {
            let of_port = self.ports.iter().find_map(|(_, port)| port.grant_of_user(name).ok());
            return of_port.ok_or(DenyReason::UserUnknown);
        };
        let evidence = Evidence::nothing(ConnectionType::Standard);
        let grant = grant_entry(entry, &evidence, Login::User(Arc::clone(&entry.name)));
        let Some(callout) = &self.callout else { return Ok(grant) };
        let Decision::Allowed(exempt) = self.delegate(callout, &evidence, Decision::Allowed(grant)) else {
            return Err(DenyReason::CalloutFailed);
        };
        Ok(exempt)
    }

    /// Whether connections need a nonce to sign for the users. Trusted proxies need one too.
    pub fn needs_nonce(&self) -> bool {
        self.table.has_nkeys() || self.operator.is_some()
    }

    /// Decides about a client.
    ///
    /// Order: proxy signature, OIDC token, nkey, user (by certificate where `verify_and_map` is on, else by name), token, single user.
    ///
    /// Source: NATS documentation, "Authentication".
    pub fn authenticate(&self, evidence: &Evidence<'_>) -> Decision {
        if let Some(port) = self.port(evidence.connection_type) {
            return port.authenticate(evidence);
        }
        if evidence.designates_account {
            return Decision::Denied(DenyReason::AccountDesignated);
        }
        if evidence.proxy == ProxyEvidence::Untrusted {
            return Decision::Denied(DenyReason::ProxyNotTrusted);
        }
        self.by_token_or(evidence, || match (&self.operator, &self.callout) {
            (Some(operator), _) => self.by_jwt(operator, evidence),
            (None, Some(callout)) => self.delegate(callout, evidence, self.by_configuration(evidence)),
            (None, None) => self.protect_service_in(self.by_configuration(evidence)),
        })
    }

    fn by_configuration(&self, evidence: &Evidence<'_>) -> Decision {
        if !self.is_required() {
            return self.grant_global(evidence, Login::Open);
        }
        if let Some(decision) = self.by_nkey(evidence) {
            return decision;
        }
        if let Some(decision) = self.by_user(evidence) {
            return decision;
        }
        self.by_simple(evidence)
    }

    /// What this configuration means for a client that an earlier one has let in.
    ///
    /// A client stays while the entry that it has matched is listed, without a new comparison. Otherwise it is denied, also if a
    /// new hash is one of the same password: a grant does not have the password.
    pub fn renew(&self, grant: &Grant) -> Renewal {
        if let Some(port) = self.port(grant.connection_type) {
            return port.renew(grant);
        }
        let mut evidence = Evidence::nothing(grant.connection_type);
        evidence.proxy = if grant.came_by_proxy { ProxyEvidence::Trusted } else { ProxyEvidence::None };
        let Some(old) = &grant.entry else { return self.renew_anonymous(grant, &evidence) };
        let new = self.entry_of(&grant.login).filter(|new| new.name == old.name);
        let Some(new) = new.filter(|new| new.account == grant.account) else { return Renewal::Moved };
        let mut renewed = grant_entry(new, &evidence, grant.login.clone());
        renewed.password_place = grant.matched_secret().and_then(|secret| renewed.place_of(secret));
        if grant.password_place.is_some() && renewed.password_place.is_none() {
            return Renewal::Denied(DenyReason::PasswordWrong);
        }
        let is_by_certificate = matches!(grant.login, Login::Certificate(_));
        let is_by_name = matches!(grant.login, Login::User(_));
        let is_mapped = self.maps_certificates(grant.connection_type);
        if (is_by_certificate && !is_mapped) || (is_by_name && is_mapped) {
            return Renewal::Denied(DenyReason::CertificateUnknown);
        }
        match check_entry(new, &evidence) {
            Some(reason) => Renewal::Denied(reason),
            None => Renewal::Stays(self.protect_service(renewed)),
        }
    }

    /// A client that has shown nothing is judged anew.
    fn renew_anonymous(&self, grant: &Grant, evidence: &Evidence<'_>) -> Renewal {
        match self.authenticate(evidence) {
            Decision::Allowed(new) if new.account == grant.account => Renewal::Stays(new),
            Decision::Allowed(_) => Renewal::Moved,
            Decision::Denied(reason) => Renewal::Denied(reason),
            Decision::NeedsPasswordCheck(_)
            | Decision::NeedsAccount(_)
            | Decision::NeedsCallout(_)
            | Decision::NeedsKeys(_) => Renewal::Denied(DenyReason::CredentialsMissing),
        }
    }

    /// What now stands where a login was found.
    fn entry_of(&self, login: &Login) -> Option<&Arc<UserEntry>> {
        match (login, &self.simple) {
            (Login::Token, Simple::Token(entry)) | (Login::SingleUser(_), Simple::User(entry)) => Some(entry),
            (Login::User(name) | Login::Certificate(name), _) => self.table.user(name),
            (Login::Nkey(key), _) => self.table.nkey(key),
            (Login::NoAuthUser(name), _) if self.no_auth_user.as_ref() == Some(name) => {
                self.table.nkey(name).or_else(|| self.table.user(name))
            }
            (
                Login::Jwt(_)
                | Login::Oidc(_)
                | Login::Open
                | Login::SystemAccountOnly
                | Login::Token
                | Login::SingleUser(_)
                | Login::NoAuthUser(_),
                _,
            ) => None,
        }
    }

    /// By the nkey that the client names, or the `no_auth_user` if that is an nkey; `None` if neither applies.
    fn by_nkey(&self, evidence: &Evidence<'_>) -> Option<Decision> {
        if !self.table.has_nkeys() {
            return None;
        }
        let without = self.no_auth_user.as_ref().and_then(|name| self.table.nkey(name));
        if evidence.nkey.is_empty() {
            let entry = without.filter(|_| evidence.has_no_credentials())?;
            return Some(decide_entry(entry, evidence, Login::NoAuthUser(Arc::clone(&entry.name))));
        }
        let Some(entry) = self.table.nkey(evidence.nkey) else {
            return Some(Decision::Denied(DenyReason::UserUnknown));
        };
        if let Some(reason) = check_entry(entry, evidence) {
            return Some(Decision::Denied(reason));
        }
        // The key of the no_auth_user is let in without a signature, so naming it takes none either.
        let is_free = without.is_some_and(|free| free.name == entry.name);
        if let Some(reason) = check_signature(entry, evidence).filter(|_| !is_free) {
            return Some(Decision::Denied(reason));
        }
        Some(Decision::Allowed(grant_entry(entry, evidence, Login::Nkey(Arc::clone(&entry.name)))))
    }

    /// By certificate or by name; `None` if there are no users or the client names none.
    fn by_user(&self, evidence: &Evidence<'_>) -> Option<Decision> {
        if self.is_system_account_only && evidence.has_no_credentials() {
            return Some(self.grant_global(evidence, Login::SystemAccountOnly));
        }
        if !self.table.has_users() {
            return None;
        }
        if self.maps_certificates(evidence.connection_type) {
            let Some(entry) = self.entry_of_certificate(evidence) else {
                return Some(Decision::Denied(DenyReason::CertificateUnknown));
            };
            let login = Login::Certificate(Arc::clone(&entry.name));
            return Some(self.decide_password(entry, evidence, login));
        }
        if evidence.user.is_empty() {
            let name = self.no_auth_user.as_ref().filter(|_| evidence.has_no_credentials())?;
            let entry = self.table.user(name)?;
            return Some(decide_entry(entry, evidence, Login::NoAuthUser(Arc::clone(name))));
        }
        let Some(entry) = self.table.user(evidence.user) else {
            return Some(self.deny_slowly(evidence.password, DenyReason::UserUnknown));
        };
        Some(self.decide_password(entry, evidence, Login::User(Arc::clone(&entry.name))))
    }

    fn by_simple(&self, evidence: &Evidence<'_>) -> Decision {
        match &self.simple {
            Simple::None => Decision::Denied(DenyReason::CredentialsMissing),
            Simple::Token(entry) => {
                self.decide_secret(entry, evidence, evidence.token, Login::Token, DenyReason::TokenWrong)
            }
            Simple::User(entry) if *entry.name == *evidence.user => {
                let login = Login::SingleUser(Arc::clone(&entry.name));
                self.decide_secret(entry, evidence, evidence.password, login, DenyReason::PasswordWrong)
            }
            Simple::User(_) => self.deny_slowly(evidence.password, DenyReason::UserUnknown),
        }
    }

    fn decide_password(&self, entry: &Arc<UserEntry>, evidence: &Evidence<'_>, login: Login) -> Decision {
        // Without a password the user is a certificate's alone, wherever one of the listeners finds users by certificate.
        let is_free = self.no_auth_user.as_ref() == Some(&entry.name);
        let is_by_certificate = matches!(login, Login::Certificate(_));
        if !is_by_certificate && !is_free && entry.has_empty_password() && entry.allows_any(&self.certificate_mapped) {
            return Decision::Denied(DenyReason::CertificateRequired);
        }
        self.decide_secret(entry, evidence, evidence.password, login, DenyReason::PasswordWrong)
    }

    fn decide_secret(
        &self,
        entry: &Arc<UserEntry>,
        evidence: &Evidence<'_>,
        given: &str,
        login: Login,
        reason: DenyReason,
    ) -> Decision {
        if let Some(reason) = check_entry(entry, evidence) {
            return self.deny_slowly(given, reason);
        }
        let grant = grant_entry(entry, evidence, login);
        if let Some(place) = find_plain(entry.secrets(), given) {
            return Decision::Allowed(Grant { password_place: Some(place), ..grant });
        }
        let has_hash = entry.secrets().iter().any(|secret| matches!(secret, Secret::Bcrypt(_)));
        self.check_hashes(given, has_hash.then_some(grant), reason)
    }

    /// Denies after the time that a check would take, so that nobody learns from it who is a user.
    fn deny_slowly(&self, given: &str, reason: DenyReason) -> Decision {
        self.check_hashes(given, None, reason)
    }

    fn check_hashes(&self, given: &str, grant: Option<Grant>, reason: DenyReason) -> Decision {
        let Some(decoy) = self.decoy.clone() else { return Decision::Denied(reason) };
        Decision::NeedsPasswordCheck(PasswordCheck { decoy, password: given.into(), grant, callout: None, reason })
    }

    /// Lets a client into the global account, as nobody in particular.
    fn grant_global(&self, evidence: &Evidence<'_>, login: Login) -> Decision {
        if self.is_proxy_required && evidence.proxy != ProxyEvidence::Trusted {
            return Decision::Denied(DenyReason::ProxyRequired);
        }
        Decision::Allowed(Grant {
            login,
            account: AccountName::new(AccountName::GLOBAL),
            permissions: Arc::clone(&self.unrestricted),
            connection_type: evidence.connection_type,
            came_by_proxy: evidence.proxy == ProxyEvidence::Trusted,
            entry: None,
            password_place: None,
            limited: None,
            jwt_user: None,
        })
    }

    fn maps_certificates(&self, connection_type: ConnectionType) -> bool {
        let listener = match connection_type {
            ConnectionType::InProcess => ConnectionType::Standard,
            ConnectionType::Standard
            | ConnectionType::Websocket
            | ConnectionType::Leafnode
            | ConnectionType::LeafnodeWs
            | ConnectionType::Mqtt
            | ConnectionType::MqttWs => connection_type,
        };
        self.certificate_mapped.contains(&listener)
    }

    /// The user that a certificate names: by its alternative names, then by its subject, read as a name, then as text.
    ///
    /// Users who may not connect in this way are passed over.
    fn entry_of_certificate(&self, evidence: &Evidence<'_>) -> Option<&Arc<UserEntry>> {
        let certificate = evidence.certificate?;
        let usable = |entry: &&Arc<UserEntry>| entry.allows(evidence.connection_type);
        let named = |names: &[String]| names.iter().find_map(|name| self.table.user(name).filter(usable));
        named(certificate.alternative_names())
            .or_else(|| {
                let subject = certificate.name()?;
                let users = || self.table.by_distinguished_name().filter(|(_, entry)| usable(entry));
                let equal = users().find(|(name, _)| name.equals(subject));
                equal.or_else(|| users().find(|(name, _)| name.equals_in_any_order(subject))).map(|(_, entry)| entry)
            })
            .or_else(|| named(certificate.subject_texts()))
    }
}

/// The implicit open door: besides the global account there is only the system account, and nothing else is said about
/// who may connect. An `authorization` block or a `no_auth_user` shuts it.
fn is_system_account_only(config: &AuthConfig, accounts: &[AccountConfig], context: &AuthContext) -> bool {
    let is_named = |name: &AccountName| name.as_str() == AccountName::SYSTEM;
    let default = || accounts.iter().map(|account| &account.name).find(|name| is_named(name));
    let Some(system) = context.system_account.as_ref().or_else(default) else { return false };
    let is_declared = accounts.iter().any(|account| account.name == *system);
    let has_others =
        accounts.iter().any(|account| account.name != *system && account.name.as_str() != AccountName::GLOBAL);
    let is_said_otherwise = context.is_authorization_defined
        || config.no_auth_user.is_some()
        || config.token.is_some()
        || config.single_user.is_some();
    is_declared && !has_others && !is_said_otherwise && system.as_str() != AccountName::GLOBAL
}

fn decoy_of(config: &AuthConfig) -> Option<Decoy> {
    let users = config.users.iter().filter_map(|user| match &user.credential {
        Credential::Password { password, .. } => Some(password),
        Credential::Nkey(_) => None,
    });
    let single = config.single_user.as_ref().map(|(_, password)| password);
    Decoy::of(users.chain(single).chain(&config.token))
}

/// Lets the `no_auth_user` in, whose limits apply as to everybody else.
fn decide_entry(entry: &Arc<UserEntry>, evidence: &Evidence<'_>, login: Login) -> Decision {
    match check_entry(entry, evidence) {
        Some(reason) => Decision::Denied(reason),
        None => Decision::Allowed(grant_entry(entry, evidence, login)),
    }
}

/// What keeps a user out whatever it proves.
fn check_entry(entry: &UserEntry, evidence: &Evidence<'_>) -> Option<DenyReason> {
    if !entry.allows(evidence.connection_type) {
        return Some(DenyReason::ConnectionTypeNotAllowed);
    }
    (entry.is_proxy_required && evidence.proxy != ProxyEvidence::Trusted).then_some(DenyReason::ProxyRequired)
}

fn check_signature(entry: &UserEntry, evidence: &Evidence<'_>) -> Option<DenyReason> {
    if evidence.signature.is_empty() {
        return Some(DenyReason::SignatureMissing);
    }
    let Proof::Nkey(Some(key)) = &entry.proof else { return Some(DenyReason::SignatureRejected) };
    // A connection that was sent no nonce has nothing to sign.
    let is_signed = !evidence.nonce.is_empty()
        && decode_signature(evidence.signature).is_some_and(|signature| key.verify(evidence.nonce, &signature).is_ok());
    (!is_signed).then_some(DenyReason::SignatureRejected)
}

fn grant_entry(entry: &Arc<UserEntry>, evidence: &Evidence<'_>, login: Login) -> Grant {
    Grant {
        login,
        account: entry.account.clone(),
        permissions: Arc::clone(&entry.permissions),
        connection_type: evidence.connection_type,
        came_by_proxy: evidence.proxy == ProxyEvidence::Trusted,
        entry: Some(Arc::clone(entry)),
        password_place: None,
        limited: entry.limited.clone(),
        jwt_user: None,
    }
}

#[cfg(test)]
mod tests;
