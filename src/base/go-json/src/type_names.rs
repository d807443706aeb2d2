//! The Go types of nats-server's fields, which its errors name, where they do not follow from the type in Rust.

/// A field of a struct, by the names that serde has for them.
#[derive(Clone, Copy, Default)]
pub(crate) struct Field {
    pub(crate) holder: &'static str,
    pub(crate) name: &'static str,
}

impl Field {
    /// The type that an `i64` stands for.
    pub(crate) fn signed_type(self) -> &'static str {
        match self.name {
            "max_bytes" if self.holder == "StreamConfig" => "int64",
            "max_bytes" | "num_replicas" | "max_consumers" | "max_ack_pending" | "max_deliver" | "max_waiting"
            | "max_batch" | "batch" | "offset" | "min_pending" | "min_ack_pending" | "priority" | "chunk_size"
            | "window_size" | "quorum_needed" | "limit" | "raft_limit" => "int",
            _ => "int64",
        }
    }

    /// The type that a `Vec` stands for.
    pub(crate) fn list_type(self) -> &'static str {
        match self.name {
            "sources" => "[]*server.StreamSource",
            "subject_transforms" => "[]server.SubjectTransformConfig",
            "backoff" => "[]time.Duration",
            "deleted" | "msgs" => "[]uint64",
            _ => "[]string",
        }
    }
}

pub(crate) fn is_integer_type(go_type: &str) -> bool {
    go_type.starts_with("int") || go_type.starts_with("uint") || go_type == "time.Duration"
}
