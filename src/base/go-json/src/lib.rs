//! JSON as nats-server reads and writes it, with Go's `encoding/json`.
//!
//! Reading differs from serde_json: field names match without regard to case, `null` leaves a field alone, unknown fields are
//! rejected only in strict mode, and the texts of errors are those that clients know from nats-server. A type needs only
//! `#[derive(Deserialize)] #[serde(default)]` to be read this way.
//!
//! Writing differs in the escapes of `<`, `>`, `&`, U+2028 and U+2029, and in floats.
//!
//! The compiler generates the code of a type again for each serializer and deserializer that it meets. So this crate has one of
//! each, and their generic methods leave the work to functions that are not generic. Its entry points are `#[inline(never)]`: only
//! then does an optimised crate use the copy that a crate below it has made for the same type.
//!
//! A struct that leaves out most of its empty fields has the attribute `#[omit_empty]`, and `#[always]` on the others.
//!
//! **Invariant:** the errors of `update_fields` never repeat the input, because it reads the secrets in CONNECT.

pub mod base64;
pub mod duration;
mod nanos;
mod node;
mod omit;
mod ordered_json;
mod problem;
mod quote;
pub mod raw_text;
mod reader;
mod scan;
pub mod time;
mod type_names;
mod update;
mod writer;

pub use go_json_macros::omit_empty;
pub use nanos::Nanos;
pub use omit::{is_empty, null_is_empty};
pub use ordered_json::OrderedJson;
pub use problem::{JsonProblem, Strictness};
pub use quote::{go_quote, go_quote_bytes};
pub use reader::{decode, decode_all_but, decode_beside, decode_fields, decode_readable, decode_whole};
pub use scan::only_value;
pub use update::{Target, update_fields};
pub use writer::{encode, indent, to_compact_json, to_pretty_json, to_wide_json};
