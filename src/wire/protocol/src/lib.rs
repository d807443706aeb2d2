//! Bytes to operations and back, one file per kind of peer. Payloads are not copied.
//!
//! This crate knows no accounts, no subscriptions and no sockets: it turns what arrived into [`ClientOp`]s that borrow from
//! the input, and writes the lines a server sends. Subjects and names enter a line only as a [`Word`].

mod client;
mod closed_reason;
mod connect;
mod decoder;
mod error;
mod headers;
mod info;
mod info_line;
mod peer_info;
mod peer_line;
mod proxy;
mod server_error;
mod word;

pub use client::{MessageHead, MessageHeads, write_error, write_no_responders};
pub use closed_reason::ClosedReason;
pub use connect::ConnectOptions;
pub use decoder::frame::{Frame, decode_frame};
pub use decoder::peer::{PeerDecoded, PeerGrammar, PeerInterest, PeerMessage, PeerOp, decode_peer, queue_names};
pub use decoder::{ClientOp, Decoded, DecoderLimits, Front, Publish, decode_client};
pub use error::Error;
pub use headers::{HeaderBlock, HeaderError, has_header, one_line, remove_header, set_header};
pub use info::{EMULATED_VERSION, Info};
pub use info_line::{ClientAccount, ClientPart, InfoLine};
pub use peer_info::{PeerConnect, PeerInfo, PeerPermission};
pub use proxy::{ProxyDecoded, ProxyError, ProxySource, decode_proxy};
pub use server_error::ServerError;
pub use word::{Queues, QueuesBuf, Word, WordBuf};
