//! The state of a consumer as its files have it: `o.dat`, and our log of the changes since.

pub mod change;
mod config;
pub mod log;
mod reader;
pub mod recovery;
mod switch_change;

pub use config::{AckPolicy, ConsumerRefusal, ConsumerStoreConfig, Delivery, Durability};
pub use reader::{ConsumerReader, StateFile};
pub use recovery::{ConsumerFiles, ConsumerRecovery, read_consumer_state};
pub use switch_change::SwitchChange;
