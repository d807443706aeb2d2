//! Whether messages may be taken out of a stream on request.

use crate::api_error::ApiError;
use crate::error_code::ErrorCode;
use crate::request::PurgeRequest;
use crate::state::StreamState;
use crate::stream_config::{StorageType, StreamConfig};

/// Checks a request to purge a stream.
///
/// # Errors
/// 10003 if the request contradicts itself, 10109 if the stream is sealed, 10110 if it denies purges.
pub fn check_purge(config: &StreamConfig, request: &PurgeRequest) -> Result<(), ApiError> {
    if request.seq > 0 && request.keep > 0 {
        return Err(ErrorCode::BadRequest.error());
    }
    if config.sealed {
        return Err(ErrorCode::StreamSealed.error());
    }
    if config.deny_purge {
        return Err(ErrorCode::StreamPurgeFailed.because("stream purge not permitted"));
    }
    Ok(())
}

/// Checks whether single messages of a stream may be deleted.
///
/// # Errors
/// 10109 if the stream is sealed, 10057 if it denies deletes.
pub fn check_message_delete(config: &StreamConfig) -> Result<(), ApiError> {
    if config.sealed {
        return Err(ErrorCode::StreamSealed.error());
    }
    if config.deny_delete {
        return Err(ErrorCode::StreamMsgDeleteFailed.because("message delete not permitted"));
    }
    Ok(())
}

/// The error for a message that was to be deleted, and does not exist.
pub fn missing_message(storage: StorageType, state: &StreamState, seq: u64) -> ApiError {
    let failed = |why: &str| ErrorCode::StreamMsgDeleteFailed.because(why);
    match storage {
        StorageType::File if seq > state.last_seq => failed("stream store EOF"),
        StorageType::File if state.messages == 0 || seq < state.first_seq => failed("no message found"),
        StorageType::File | StorageType::Memory => ErrorCode::SequenceNotFound.error_with(&[("seq", &seq)]),
    }
}
