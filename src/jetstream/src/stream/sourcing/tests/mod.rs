//! Golden scripts of conversations with other streams, and streams connected by a network that loses, delays and repeats.

mod host;
mod narrow_line;
mod network;
mod positions;
mod scripts;
