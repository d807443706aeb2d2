//! OCSP: staples for the own certificate, checks of the peers' certificates, and the cache of answers.

use std::time::Duration;

use conf::{ConfEntry, ValueKind};

use crate::field::{Field, FieldKind};
use crate::options::Options;
use crate::reader::Reader;

/// When the server staples an OCSP answer to its certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OcspMode {
    /// When the certificate says must-staple; a revoked certificate stays in use.
    Auto,
    /// Always; stops when the certificate is revoked.
    Always,
    /// When the certificate says must-staple; stops when the certificate is revoked.
    Must,
    Never,
}

/// `ocsp`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OcspOptions {
    /// When to staple.
    pub mode: OcspMode,
    /// Responders to ask instead of those the certificate names.
    pub urls: Vec<String>,
}

/// `ocsp_cache`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OcspCacheOptions {
    /// Answers are kept in a folder; otherwise nowhere.
    pub is_local: bool,
    pub folder: String,
    /// A revoked answer is not replaced by a newer good one.
    pub preserves_revoked: bool,
    /// How often the folder is written.
    pub save_interval: Duration,
}

impl Default for OcspCacheOptions {
    fn default() -> Self {
        Self {
            is_local: true,
            folder: "_rc_".to_owned(),
            preserves_revoked: false,
            save_interval: Duration::from_secs(300),
        }
    }
}

/// `tls.ocsp_peer`: checks of the certificates of peers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OcspPeerOptions {
    /// Check at all.
    pub verify: bool,
    /// How long a responder may take.
    pub responder_timeout: Duration,
    /// How far clocks may differ.
    pub clock_skew: Duration,
    /// Report only.
    pub warns_only: bool,
    /// An unknown certificate is good.
    pub unknown_is_good: bool,
    /// A certificate is good when no responder can be reached.
    pub allows_unreachable: bool,
    /// How long an answer without next update is kept.
    pub ttl_without_next_update: Duration,
}

impl Default for OcspPeerOptions {
    fn default() -> Self {
        Self {
            verify: false,
            responder_timeout: Duration::from_secs(2),
            clock_skew: Duration::from_secs(30),
            warns_only: false,
            unknown_is_good: false,
            allows_unreachable: false,
            ttl_without_next_update: Duration::from_secs(3_600),
        }
    }
}

pub(crate) const FIELDS: &[Field<Options>] = &[
    Field::new(
        &["ocsp"],
        FieldKind::BooleanOrMap,
        "OCSP stapling: true (mode auto), false (never) or a map (off).",
        read_ocsp,
    ),
    Field::new(
        &["ocsp_cache"],
        FieldKind::BooleanOrMap,
        "Cache of OCSP responses about peers: true (on disk), false or a map.",
        read_cache,
    ),
];

pub(crate) const OCSP: &[Field<OcspOptions>] = &[
    Field::from_text(&["mode"], "auto, always, must or never (auto).", |o, text, e, r| {
        match text.to_ascii_lowercase().as_str() {
            "auto" => o.mode = OcspMode::Auto,
            "always" => o.mode = OcspMode::Always,
            "must" => o.mode = OcspMode::Must,
            "never" => o.mode = OcspMode::Never,
            _ => r.bad_value(e, "the mode is auto, always, must or never"),
        }
    }),
    Field::texts(&["url", "urls"], "URLs of OCSP responders.", |o| &mut o.urls),
];

fn read_ocsp(options: &mut Options, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let mut ocsp = OcspOptions { mode: OcspMode::Auto, urls: Vec::new() };
    match &entry.value.kind {
        ValueKind::Bool(is_on) => ocsp.mode = if *is_on { OcspMode::Auto } else { OcspMode::Never },
        ValueKind::Map(map) => reader.map(&mut ocsp, map, &[OCSP]),
        ValueKind::Text(_)
        | ValueKind::Integer { .. }
        | ValueKind::Float(_)
        | ValueKind::Time(_)
        | ValueKind::Array(_) => reader.wrong_type(entry, FieldKind::BooleanOrMap),
    }
    options.tls.ocsp = Some(ocsp);
}

pub(crate) const CACHE: &[Field<OcspCacheOptions>] = &[
    Field::from_text(&["type"], "local or none (local).", |o, text, e, r| match text.to_ascii_lowercase().as_str() {
        "local" => o.is_local = true,
        "none" => o.is_local = false,
        _ => r.bad_value(e, "the type is local or none"),
    }),
    Field::from_text(&["local_store"], "Directory of the cache (_rc_).", |o, folder, _, _| {
        if !folder.is_empty() {
            o.folder = folder;
        }
    }),
    Field::boolean(&["preserve_revoked"], "Keep a certificate revoked once it was reported revoked (false).", |o| {
        &mut o.preserves_revoked
    }),
    Field::new(&["save_interval"], FieldKind::Seconds, "Has no effect: each response is saved at once.", |o, e, r| {
        if let Some(interval) = r.seconds(e) {
            o.save_interval = interval.max(Duration::from_secs(1));
        }
    }),
];

fn read_cache(options: &mut Options, entry: &ConfEntry, reader: &mut Reader<'_>) {
    let mut cache = OcspCacheOptions::default();
    match &entry.value.kind {
        ValueKind::Bool(is_on) => cache.is_local = *is_on,
        ValueKind::Map(map) => reader.map(&mut cache, map, &[CACHE]),
        ValueKind::Text(_)
        | ValueKind::Integer { .. }
        | ValueKind::Float(_)
        | ValueKind::Time(_)
        | ValueKind::Array(_) => reader.wrong_type(entry, FieldKind::BooleanOrMap),
    }
    options.tls.ocsp_cache = Some(cache);
}

pub(crate) const PEER: &[Field<OcspPeerOptions>] = &[
    Field::boolean(&["verify"], "Check client certificates (false).", |o| &mut o.verify),
    Field::seconds(&["ca_timeout"], "Timeout of a responder (2s).", |o| &mut o.responder_timeout),
    Field::seconds(&["allowed_clockskew"], "Allowed clock difference (30s).", |o| &mut o.clock_skew),
    Field::boolean(&["warn_only"], "Log problems without rejecting the certificate (false).", |o| &mut o.warns_only),
    Field::boolean(&["unknown_is_good"], "Accept the status unknown (false).", |o| &mut o.unknown_is_good),
    Field::boolean(
        &["allow_when_ca_unreachable"],
        "Accept the certificate if no responder can be reached (false).",
        |o| &mut o.allows_unreachable,
    ),
    Field::seconds(&["cache_ttl_when_next_update_unset"], "Lifetime of a response without next update (1h).", |o| {
        &mut o.ttl_without_next_update
    }),
];

/// Reads `ocsp_peer` of a `tls` block.
pub(crate) fn read_peer(entry: &ConfEntry, reader: &mut Reader<'_>) -> Option<OcspPeerOptions> {
    let mut peer = OcspPeerOptions::default();
    match &entry.value.kind {
        ValueKind::Bool(is_on) => peer.verify = *is_on,
        ValueKind::Map(map) => reader.map(&mut peer, map, &[PEER]),
        ValueKind::Text(_)
        | ValueKind::Integer { .. }
        | ValueKind::Float(_)
        | ValueKind::Time(_)
        | ValueKind::Array(_) => {
            reader.wrong_type(entry, FieldKind::BooleanOrMap);
            return None;
        }
    }
    Some(peer)
}
