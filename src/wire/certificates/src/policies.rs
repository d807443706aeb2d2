//! Certificate policies, as far as a chain itself demands one. WebPKI ignores them.
//!
//! A chain with such a demand passes only if one policy runs through it unchanged. The RFC also follows mappings between
//! policies, so this rule is stricter.
//!
//! Source: RFC 5280, sections 4.2.1.11 and 6.1.

use x509_parser::certificate::X509Certificate;
use x509_parser::der_parser::Oid;
use x509_parser::extensions::ParsedExtension;

/// The encoding of `anyPolicy`, 2.5.29.32.0.
const ANY_POLICY: &[u8] = &[0x55, 0x1d, 0x20, 0x00];

/// What one certificate says about policies.
#[derive(Default)]
struct Policies<'a> {
    listed: Vec<&'a Oid<'a>>,
    /// Those that have another name below this certificate.
    mapped: Vec<&'a Oid<'a>>,
    maps_any_policy: bool,
    inhibits_any_policy: bool,
    /// A policy is required if at least this many certificates are below this one.
    required_from: Option<u32>,
}

/// Whether a chain, from the peer's own certificate to the trusted one, demands no policy or has one.
pub(crate) fn has_required_policy(chain: &[X509Certificate<'_>]) -> bool {
    // The trusted certificate is not part of the path that the RFC checks.
    let Some((_, path)) = chain.split_last() else { return false };
    let path: Vec<Policies<'_>> = path.iter().map(Policies::of).collect();
    let Some(own) = path.first() else { return true };
    if path.iter().any(|it| it.maps_any_policy) {
        return false;
    }
    let is_required = path.iter().zip(0..).any(|(it, below)| it.required_from.is_some_and(|from| below >= from));
    if !is_required {
        return true;
    }
    let is_any_inhibited = path.iter().any(|it| it.inhibits_any_policy);
    own.listed.iter().any(|policy| path.iter().all(|it| it.passes_on(policy, is_any_inhibited)))
}

impl<'a> Policies<'a> {
    fn of(certificate: &'a X509Certificate<'a>) -> Self {
        let mut found = Self::default();
        for extension in certificate.extensions() {
            let parsed = extension.parsed_extension();
            if let ParsedExtension::CertificatePolicies(policies) = parsed {
                found.listed.extend(policies.iter().map(|it| &it.policy_id));
            } else if let ParsedExtension::PolicyMappings(mappings) = parsed {
                for mapping in &mappings.mappings {
                    found.mapped.push(&mapping.issuer_domain_policy);
                    found.maps_any_policy |= is_any(&mapping.issuer_domain_policy);
                    found.maps_any_policy |= is_any(&mapping.subject_domain_policy);
                }
            } else if let ParsedExtension::PolicyConstraints(constraints) = parsed {
                found.required_from = constraints.require_explicit_policy;
            } else if let ParsedExtension::InhibitAnyPolicy(_) = parsed {
                found.inhibits_any_policy = true;
            }
        }
        found
    }

    fn passes_on(&self, policy: &Oid<'_>, is_any_inhibited: bool) -> bool {
        if self.mapped.iter().any(|mapped| mapped.as_bytes() == policy.as_bytes()) {
            return false;
        }
        self.listed.iter().any(
            |listed| {
                if is_any(listed) { !is_any_inhibited } else { listed.as_bytes() == policy.as_bytes() }
            },
        )
    }
}

fn is_any(policy: &Oid<'_>) -> bool {
    policy.as_bytes() == ANY_POLICY
}
