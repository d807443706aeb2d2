//! [`Readiness`]: whether clients are let in.

/// How far a server is, from its start to its end.
///
/// | From | Event | To |
/// |---|---|---|
/// | `Starting` | the ports are open | `Accepting` |
/// | any | lame duck mode or the shutdown begins | `Leaving` |
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Readiness {
    /// Streams are being recovered; monitoring answers already.
    Starting,
    /// Clients may connect.
    Accepting,
    /// The server stops, at once or little by little.
    Leaving,
}
