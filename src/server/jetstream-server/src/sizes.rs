//! The sizes of streams whose growth `doctor` judges.

use jetstream_api::StorageType;
use monitor_api::{SizeKind, SizeSamples};

use crate::account::JsAccount;

/// Smaller streams are not sampled.
const BYTES_MIN: u64 = 64 << 10;
const CONSUMERS_MIN: u64 = 10;

pub(crate) fn sample(account: &JsAccount) -> Vec<SizeSamples> {
    let mut samples = Vec::new();
    for owner in account.streams() {
        let usage = owner.usage();
        let bytes = if owner.config().storage == StorageType::File { usage.message_bytes() } else { 0 };
        for (kind, value, min) in
            [(SizeKind::Bytes, bytes, BYTES_MIN), (SizeKind::Consumers, usage.consumers(), CONSUMERS_MIN)]
        {
            if value >= min {
                let (account, stream) = (account.name().to_owned(), owner.name().to_owned());
                samples.push(SizeSamples { kind, account, stream, cid: 0, values: vec![value] });
            }
        }
    }
    samples
}
