//! Names and rules of the engine that code which reads or repairs a store without it must follow.

pub use crate::consumer::{CONSUMER_META, read_consumer_state};
pub use crate::directory::{OWN_CONSUMERS, OWN_META, check_name, consumer_place, is_unmade};
pub use crate::expiry::{is_told_right, own_expiry};
pub use crate::file::sources_copy::before_damage;
pub use crate::file::{Evidence, LengthFiles, QUARANTINE, own_place};
pub use crate::key_copy::{is_damaged, key_copy_path, meta_copy_path};
pub use crate::witness::{Witness, proven_last, witnesses};
