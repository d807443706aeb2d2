//! Commands that send, receive, follow and measure messages.

pub mod bench;
pub mod events;
pub mod flows;
pub mod latency;
pub mod publish;
pub mod reply;
pub mod request;
pub mod rtt;
pub mod service;
pub mod subscribe;
pub mod trace;
mod trace_accounts;
mod trace_consumers;
pub mod traffic;
pub mod wait;
