//! [`LateEnd`]: lets a client that has closed its side of the connection still get its response.
//!
//! A health check that pipes its request into `nc` does that, and looks like a client that has left. hyper either drops such a
//! request at once, or never. With never, the requests of impatient clients would queue for a slow report, until they had all
//! connections of the port.

use std::cell::Cell;
use std::io;
use std::pin::Pin;
use std::rc::Rc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use tokio::io::{AsyncRead, ReadBuf};
use tokio::time::Sleep;

/// A reader that reports the end of its input up to `delay` later while `is_responding` is set.
pub(super) struct LateEnd<R> {
    reader: R,
    is_responding: Rc<Cell<bool>>,
    delay: Duration,
    timer: Option<Pin<Box<Sleep>>>,
}

impl<R> LateEnd<R> {
    pub(super) fn new(reader: R, is_responding: Rc<Cell<bool>>, delay: Duration) -> Self {
        Self { reader, is_responding, delay, timer: None }
    }
}

impl<R: AsyncRead + Unpin> AsyncRead for LateEnd<R> {
    fn poll_read(self: Pin<&mut Self>, context: &mut Context<'_>, buffer: &mut ReadBuf<'_>) -> Poll<io::Result<()>> {
        let Self { reader, is_responding, delay, timer } = self.get_mut();
        let filled = buffer.filled().len();
        ready!(Pin::new(reader).poll_read(context, buffer))?;
        if buffer.filled().len() == filled && is_responding.get() {
            ready!(timer.get_or_insert_with(|| Box::pin(tokio::time::sleep(*delay))).as_mut().poll(context));
        }
        Poll::Ready(Ok(()))
    }
}

#[cfg(test)]
mod tests {
    use tokio::io::AsyncReadExt;
    use tokio::time::Instant;

    use super::*;

    #[tokio::test]
    async fn the_end_is_late_only_during_a_response() {
        let read = async |is_responding, delay| {
            let mut reader = LateEnd::new(&b"GET"[..], Rc::new(Cell::new(is_responding)), delay);
            assert_eq!(reader.read_to_end(&mut Vec::new()).await.expect("it is in memory"), 3);
        };
        read(false, Duration::MAX).await;
        let began = Instant::now();
        read(true, Duration::from_millis(20)).await;
        assert!(began.elapsed() >= Duration::from_millis(20));
    }
}
