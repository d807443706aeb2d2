//! The rights in a user JWT or a template: subjects, networks and times of day.

use std::net::{IpAddr, Ipv4Addr};
use std::time::Duration;

use clock::Timestamp;
use jiff::civil::Time;
use jiff::tz::TimeZone;
use jwt::claims::{self, Networks, UserRights};
use subject::subject::is_valid_subject;

use super::{ClaimsError, invalid, require, time_of, unix_seconds};
use crate::permissions::{PermissionsConfig, ResponsePermission, Role, SubjectPermission, SubjectRule};

/// Longer durations in claims are cut to this, so that they can be added to any time.
pub(crate) const DURATION_MAX: Duration = Duration::from_hours(24 * 365 * 10);

/// How long a user may respond to a request if the claims have no time.
const RESPONSE_TTL: Duration = Duration::from_mins(2);

/// Checks the form of subjects, roles, networks and times.
///
/// # Errors
/// The first value for which a server would reject the user.
pub fn check_rights(rights: &UserRights) -> Result<(), ClaimsError> {
    permissions(&rights.permissions)?;
    allows_address(rights, Ipv4Addr::LOCALHOST.into())?;
    end_of_times(rights, Timestamp::EPOCH).map(drop)
}

/// Whether a user has neither permissions nor limits. Even -1 counts as a limit.
pub(crate) fn is_empty(rights: &UserRights) -> bool {
    let UserRights { subs, data, payload, .. } = *rights;
    [subs, data, payload].into_iter().flatten().all(|limit| limit == 0)
        && *rights == UserRights { subs, data, payload, ..UserRights::default() }
}

/// `None` if the claims have no permissions at all.
pub(crate) fn permissions(claimed: &claims::Permissions) -> Result<Option<PermissionsConfig>, ClaimsError> {
    let publish = &claimed.publish;
    let subscribe = &claimed.subscribe;
    publish.allow.iter().try_for_each(|text| Role::parse(text).map(drop))?;
    publish.deny.iter().chain(&subscribe.allow).chain(&subscribe.deny).try_for_each(|text| Role::forbid(text))?;
    let config = PermissionsConfig {
        publish: direction(publish, false)?,
        subscribe: direction(subscribe, true)?,
        responses: claimed.resp.as_ref().map(|responses| ResponsePermission {
            messages_max: if responses.max == 0 { 1 } else { responses.max },
            expires: u64::try_from(responses.ttl)
                .ok()
                .map(|nanos| if nanos == 0 { RESPONSE_TTL } else { Duration::from_nanos(nanos).min(DURATION_MAX) }),
        }),
    };
    Ok((config != PermissionsConfig::default()).then_some(config))
}

fn direction(claimed: &claims::Permission, has_queues: bool) -> Result<Option<SubjectPermission>, ClaimsError> {
    let rule = |text: &String| {
        let (subject, queue) =
            text.split_once(' ').map_or((text.as_str(), None), |(subject, queue)| (subject, Some(queue)));
        require(is_rule(text) && (has_queues || queue.is_none()), "invalid subject in permissions", text)?;
        Ok(SubjectRule { subject: subject.to_owned(), queue: queue.map(str::to_owned) })
    };
    let rules = |texts: &[String]| texts.iter().map(rule).collect::<Result<Vec<_>, ClaimsError>>();
    let allow = Some(rules(&claimed.allow)?).filter(|allow| !allow.is_empty());
    let deny = rules(&claimed.deny)?;
    Ok((allow.is_some() || !deny.is_empty()).then_some(SubjectPermission { allow, deny }))
}

/// Whether a text is a subject, or a subject and a queue group.
pub(super) fn is_rule(text: &str) -> bool {
    text.splitn(2, ' ').all(|part| is_valid_subject(part.as_bytes()))
}

pub(crate) fn allows_address(rights: &UserRights, address: IpAddr) -> Result<bool, ClaimsError> {
    let networks: Vec<&str> = match &rights.src {
        None => Vec::new(),
        Some(Networks::List(list)) => list.iter().map(String::as_str).collect(),
        Some(Networks::Text(text)) => text.split(',').map(str::trim).filter(|part| !part.is_empty()).collect(),
    };
    networks.iter().try_fold(networks.is_empty(), |is_allowed, network| {
        Ok(contains(network, address).ok_or_else(|| invalid("invalid network", network))? || is_allowed)
    })
}

fn contains(network: &str, address: IpAddr) -> Option<bool> {
    let (base, length) = network.split_once('/')?;
    let base: IpAddr = base.parse().ok()?;
    let length: u32 = length.parse().ok()?;
    let common_bits = match (base, address.to_canonical()) {
        (IpAddr::V4(base), IpAddr::V4(address)) => Some((base.to_bits() ^ address.to_bits()).leading_zeros()),
        (IpAddr::V6(base), IpAddr::V6(address)) => Some((base.to_bits() ^ address.to_bits()).leading_zeros()),
        (IpAddr::V4(_), IpAddr::V6(_)) | (IpAddr::V6(_), IpAddr::V4(_)) => None,
    };
    (length <= if base.is_ipv4() { 32 } else { 128 }).then(|| common_bits.is_some_and(|bits| bits >= length))
}

/// The latest end of the time ranges that contain `now`; `None` if there is no such range.
pub(crate) fn end_of_times(rights: &UserRights, now: Timestamp) -> Result<Option<Timestamp>, ClaimsError> {
    let zone = match rights.times_location.as_str() {
        "" if rights.times.is_empty() => return Ok(None),
        "" | "Local" => TimeZone::system(),
        "UTC" => TimeZone::UTC,
        name => TimeZone::get(name).map_err(|_| invalid("unknown time zone", name))?,
    };
    let local = zone.to_datetime(jiff::Timestamp::from_second(unix_seconds(now)).unwrap_or_default());
    let read = |text: &str| Time::strptime("%H:%M:%S", text).map_err(|_| invalid("invalid time of day", text));
    let mut latest = None;
    for range in &rights.times {
        let start = read(&range.start)?;
        let end = read(&range.end)?;
        let has_started = start <= local.time();
        let ends_today = local.time() < end;
        let is_inside = if start <= end { has_started && ends_today } else { has_started || ends_today };
        let day = if ends_today { Some(local.date()) } else { local.date().tomorrow().ok() };
        let end = day.filter(|_| is_inside).and_then(|day| zone.to_timestamp(day.to_datetime(end)).ok());
        latest = latest.max(end.and_then(|end| time_of(end.as_second())));
    }
    Ok(latest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_range_may_include_midnight() {
        let times = vec![claims::TimeRange { start: "22:00:00".into(), end: "02:00:00".into() }];
        let rights = UserRights { times, times_location: "UTC".into(), ..UserRights::default() };
        let end = |hour: i64| {
            end_of_times(&rights, time_of(hour * 3600).unwrap()).unwrap().map(|end| unix_seconds(end) / 3600)
        };
        assert_eq!([1, 2, 21, 22, 25].map(end), [Some(2), None, None, Some(26), Some(26)]);
    }
}
