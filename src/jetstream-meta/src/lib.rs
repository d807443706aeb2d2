//! The meta group: which servers and streams a cluster has, and where the streams are placed.
