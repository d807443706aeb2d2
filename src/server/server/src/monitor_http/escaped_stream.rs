//! A stream whose requests pass a [`TargetEscaper`].

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use monitor_api::TargetEscaper;
use tokio::io::{AsyncRead, ReadBuf};

pub(super) struct EscapedStream<S> {
    stream: S,
    escaper: TargetEscaper,
    /// What the last read has yielded, and the reader has not taken yet.
    escaped: Vec<u8>,
}

impl<S> EscapedStream<S> {
    pub(super) fn new(stream: S) -> Self {
        Self { stream, escaper: TargetEscaper::default(), escaped: Vec::new() }
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for EscapedStream<S> {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, into: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let Self { stream, escaper, escaped } = self.get_mut();
        if escaped.is_empty() {
            let start = into.filled().len();
            ready!(Pin::new(stream).poll_read(context, into))?;
            escaper.escape(&into.filled()[start..], escaped);
            into.set_filled(start);
        }
        let len = escaped.len().min(into.remaining());
        into.put_slice(escaped.drain(..len).as_slice());
        Poll::Ready(Ok(()))
    }
}
