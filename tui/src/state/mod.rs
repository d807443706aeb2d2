//! What the screens show: pure state, changed by samples and keys, without clock, socket or terminal.

pub(crate) mod advisories;
pub(crate) mod app;
pub(crate) mod assets;
pub(crate) mod board;
pub(crate) mod connection;
pub(crate) mod filter;
pub(crate) mod flows;
pub(crate) mod list;
pub(crate) mod page;
pub(crate) mod prompt;
pub(crate) mod server;
pub(crate) mod servers;
pub(crate) mod sort;
pub(crate) mod steering;
pub(crate) mod traffic;
pub(crate) mod trends;
