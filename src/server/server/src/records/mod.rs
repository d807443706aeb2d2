//! One connection, account or server in the types of monitoring. Reports, events and the list of closed connections use them.

mod account_stat;
mod claims;
mod connection_record;
mod feature_flags;

pub(crate) use account_stat::{account_stat, traffic};
pub(crate) use claims::{account_claims, decoded, user_claims};
pub(crate) use connection_record::{connection_record, sid_order, subscription_info};
pub(crate) use feature_flags::feature_flags;
