//! Whether a request to create a consumer agrees with its subject.

use go_json::Nanos;

use crate::api_error::ApiError;
use crate::api_subjects::ConsumerCreateSubject;
use crate::consumer_check::{ConsumerContext, INACTIVE_THRESHOLD_DEFAULT, check_consumer};
use crate::consumer_config::ConsumerConfig;
use crate::error_code::ErrorCode;
use crate::names::{NAME_LEN_MAX, is_valid_name};
use crate::request::CreateConsumerRequest;

/// Checks a request against its subject, and takes the consumer's name from there.
///
/// # Errors
/// What the client is told. More than one replica is refused if `is_single_server`.
pub fn check_consumer_request(
    request: &CreateConsumerRequest,
    subject: ConsumerCreateSubject<'_>,
    is_single_server: bool,
) -> Result<CreateConsumerRequest, ApiError> {
    let mut request = request.clone();
    if subject.stream() != request.stream_name {
        return Err(ErrorCode::StreamMismatch.error());
    }
    let config = &mut request.config;
    if subject.consumer().unwrap_or(&config.name).contains(['\\', '/']) {
        return Err(ErrorCode::ConsumerNameContainsPathSeparators.error());
    }
    match subject {
        ConsumerCreateSubject::Durable { consumer, .. } => {
            if !config.is_durable() {
                return Err(ErrorCode::ConsumerDurableNameNotSet.error());
            }
            take_name(config, consumer)?;
        }
        ConsumerCreateSubject::Named { consumer, filter, .. } => {
            take_name(config, consumer)?;
            check_filter(config, filter)?;
        }
        ConsumerCreateSubject::Unnamed { .. } if config.is_durable() => {
            return Err(ErrorCode::ConsumerEphemeralWithDurableName.error());
        }
        ConsumerCreateSubject::Unnamed { .. } => {}
    }
    if is_single_server && config.num_replicas > 1 {
        return Err(ErrorCode::StreamReplicasNotSupported.error());
    }
    Ok(request)
}

fn take_name(config: &mut ConsumerConfig, name: &str) -> Result<(), ApiError> {
    if config.is_durable() && config.durable_name != name {
        return Err(ErrorCode::ConsumerDurableNameNotMatchSubject.error());
    }
    name.clone_into(&mut config.name);
    Ok(())
}

fn check_filter(config: &ConsumerConfig, filter: Option<&str>) -> Result<(), ApiError> {
    let Some(filter) = filter.filter(|filter| !filter.is_empty()) else { return Ok(()) };
    if !config.filter_subjects.is_empty() {
        return Err(ErrorCode::ConsumerMultipleFiltersNotAllowed.error());
    }
    if config.filter_subject != filter {
        return Err(ErrorCode::ConsumerCreateFilterSubjectMismatch.error());
    }
    Ok(())
}

/// Checks a consumer that a backup has under `name`, as a request to create it would be checked. Any client can write a backup.
pub fn check_restored_consumer(
    name: &str,
    config: &ConsumerConfig,
    context: ConsumerContext<'_>,
) -> Result<(), ApiError> {
    if !is_valid_name(name) {
        return Err(ErrorCode::ConsumerBadDurableName.error());
    }
    if name.len() > NAME_LEN_MAX {
        return Err(ErrorCode::ConsumerNameTooLong.error_with(&[("max", &NAME_LEN_MAX)]));
    }
    if [&config.name, &config.durable_name].into_iter().any(|own| !own.is_empty() && own != name) {
        return Err(ErrorCode::ConsumerCreateDurableAndNameMismatch.error());
    }
    // The stream may be restored with another number of replicas, and its consumers follow it.
    check_consumer(&ConsumerConfig { num_replicas: config.num_replicas.min(0), ..config.clone() }, context).map(drop)
}

/// Completes the checked configuration of a consumer that does not exist yet.
///
/// # Errors
/// A durable name that is too long.
pub fn complete_new_consumer(config: &mut ConsumerConfig) -> Result<(), ApiError> {
    if config.durable_name.len() > NAME_LEN_MAX {
        return Err(ErrorCode::ConsumerNameTooLong.error_with(&[("max", &NAME_LEN_MAX)]));
    }
    complete_threshold(config);
    Ok(())
}

/// Completes the checked configuration that takes the place of `old`. A durable consumer may be asked for by its name alone,
/// as clients do to see that it is there, and stays durable.
pub fn complete_changed_consumer(config: &mut ConsumerConfig, old: &ConsumerConfig) {
    if !config.is_durable() {
        config.durable_name.clone_from(&old.durable_name);
    }
    complete_threshold(config);
}

/// What is ephemeral goes when it is unused; a request that doesn't say after how long means the default.
fn complete_threshold(config: &mut ConsumerConfig) {
    if !config.is_durable() && config.inactive_threshold.is_zero() {
        config.inactive_threshold = Nanos::from(INACTIVE_THRESHOLD_DEFAULT);
    }
}

#[cfg(test)]
mod tests {
    use super::complete_changed_consumer;
    use crate::{ConsumerConfig, Nanos};

    #[test]
    fn a_durable_consumer_that_is_asked_for_by_name_alone_stays_durable() {
        let named = ConsumerConfig { name: "C".to_owned(), ..ConsumerConfig::default() };
        let durable = ConsumerConfig { durable_name: "C".to_owned(), ..named.clone() };
        let changed = |config: &ConsumerConfig, old| {
            let mut config = config.clone();
            complete_changed_consumer(&mut config, old);
            (config.durable_name, config.inactive_threshold)
        };
        assert_eq!(changed(&named, &durable), ("C".to_owned(), Nanos::ZERO));
        assert_eq!(changed(&named, &named), (String::new(), Nanos::from_secs(5)));
    }
}
