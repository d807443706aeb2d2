//! The services of the server that every account may ask: about its own connections, its statistics, its events and its user.
//!
//! They are exports of the system account and imports of all others, in which an account's name is part of the remote
//! subject, so that nobody asks about somebody else.
//!
//! Source: NATS documentation, "System Events": services available to all accounts.

use subject::overlap::is_subset;

use super::build::Builder;
use crate::account::AccountName;
use crate::import_export::ResponseKind;

/// What the subjects of the system account start with.
pub(crate) const SYSTEM_PREFIX: &str = "$SYS.";

const USER_INFO: &str = "$SYS.REQ.USER.INFO";
const EVENTS: &str = "$SYS.REQ.ACCOUNT.PING.EVENTS";
pub(crate) const EVENTS_EXPORT: &str = "$SYS.REQ.ACCOUNT.*.EVENTS";

/// Whether an import's local subject or an export is that of the service that nats-server does not have.
///
/// Reports leave it out, so that they equal those of nats-server. Leafnodes do not learn of it: what has happened on a server is
/// not for the clients of another installation.
pub fn is_unlisted_service(subject: &str) -> bool {
    subject == EVENTS || subject == EVENTS_EXPORT
}

/// An export: subject, answers, the token that is the importer's name.
type OwnExport = (&'static str, ResponseKind, u32);

/// The exports that an account may also import under a subject of its choice.
const REPORTS: [OwnExport; 2] =
    [("$SYS.REQ.ACCOUNT.*.CONNZ", ResponseKind::Stream, 4), ("$SYS.REQ.ACCOUNT.*.STATZ", ResponseKind::Stream, 4)];

/// Those that only the server imports for it.
const OTHER_EXPORTS: [OwnExport; 3] = [
    (EVENTS_EXPORT, ResponseKind::Stream, 4),
    ("$SYS.DEBUG.SUBSCRIBERS", ResponseKind::Singleton, 0),
    ("$SYS.REQ.USER.*.INFO", ResponseKind::Singleton, 0),
];

/// Whether accounts may import a subject of the system account that it has not exported itself.
pub(crate) fn is_system_service(subject: &[u8]) -> bool {
    REPORTS.iter().any(|(exported, ..)| is_subset(subject, exported.as_bytes()))
}

/// Adds the exports that accounts may import; before their imports.
pub(super) fn add_reports(builder: &mut Builder<'_>, system: &AccountName) {
    add_exports(builder, system, REPORTS);
}

fn add_exports<const N: usize>(builder: &mut Builder<'_>, system: &AccountName, own: [OwnExport; N]) {
    if let Some(exports) = builder.exports_mut(system) {
        for (subject, response, position) in own {
            exports.add_own_service(subject, response, position);
        }
    }
}

/// Adds the other exports and all imports; what an account has configured itself stands.
pub(super) fn add_services<'a>(
    builder: &mut Builder<'_>,
    system: &AccountName,
    accounts: impl Iterator<Item = &'a AccountName>,
) {
    add_exports(builder, system, OTHER_EXPORTS);
    for account in accounts {
        let user_info = format!("$SYS.REQ.USER.{account}.INFO");
        add_import(builder, account, system, USER_INFO, &user_info, true);
        if account == system {
            continue;
        }
        let connections = format!("$SYS.REQ.ACCOUNT.{account}.CONNZ");
        add_import(builder, account, system, "$SYS.REQ.ACCOUNT.PING.CONNZ", &connections, false);
        add_import(builder, account, system, "$SYS.REQ.SERVER.PING.CONNZ", &connections, false);
        let statistics = format!("$SYS.REQ.ACCOUNT.{account}.STATZ");
        add_import(builder, account, system, "$SYS.REQ.ACCOUNT.PING.STATZ", &statistics, false);
        // With this name, it would be the subject for all accounts.
        if account.as_str() != "PING" {
            add_import(builder, account, system, EVENTS, &format!("$SYS.REQ.ACCOUNT.{account}.EVENTS"), false);
        }
    }
}

/// An account whose name is not a token has no such service; one that is configured already keeps its own.
fn add_import(
    builder: &mut Builder<'_>,
    importer: &AccountName,
    system: &AccountName,
    local: &str,
    remote: &str,
    share: bool,
) {
    if let Ok(import) = builder.compile_service(system, remote, local, share) {
        // A refusal means that the account has an import of its own for the subject.
        let _ = builder.insert_service(importer, import);
    }
}
