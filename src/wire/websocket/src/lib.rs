//! WebSocket without sockets: the HTTP upgrade of both sides, frames, and their compression.
//!
//! [`Acceptor`] and [`Solicitation`] agree on a [`Framing`]. [`FrameReader`] then turns frames into a stream of bytes,
//! and [`FrameWriter`] turns bytes into frames. The crate does not know what the bytes mean.
//!
//! **Invariants:** no received length causes an allocation. An idle connection has no buffer and no state of
//! compression.
//!
//! Source: RFC 6455 and RFC 7692.

mod accept;
mod deflate;
mod frame;
mod http;
mod origin;
mod reader;
mod solicit;
#[cfg(test)]
mod tests;
mod writer;

pub use accept::{Acceptor, Cookies, Endpoint, Rejection, Upgrade};
pub use frame::{Close, FrameError, Framing, Role, Status};
pub use http::HEAD_BYTES_MAX;
pub use origin::OriginRules;
pub use reader::{Event, FrameReader, MessageLimits, Step};
pub use solicit::{ResponseError, Solicitation, tunnel_request, tunnel_response};
pub use writer::FrameWriter;
