//! Golden scripts with virtual time, and a model test of delivery.

mod bench;
mod history;
mod model;
mod scripts;
