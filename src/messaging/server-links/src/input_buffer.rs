//! The start of an operation or chunk whose end has not arrived yet.

/// Bytes of an empty buffer that are kept for the next incomplete operation.
const SPARE_BYTES_MAX: usize = 128 * 1024;

/// How far a decoder has come.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Progress {
    /// Bytes of the complete units that it has handled.
    pub(crate) taken: usize,
    /// Bytes of the next unit, or 0 if that ends with its line. `None` if the decoder has stopped.
    pub(crate) needed: Option<usize>,
}

/// Keeps at most one incomplete unit, so that all others are decoded where they were read.
#[derive(Debug, Default)]
pub(crate) struct InputBuffer {
    rest: Vec<u8>,
    needed: usize,
    /// The decoder has stopped before the unit in `rest`, which may be complete.
    has_stopped: bool,
}

impl InputBuffer {
    pub(crate) fn len(&self) -> usize {
        self.rest.len()
    }

    /// Frees the memory of an empty buffer.
    pub(crate) fn release(&mut self) {
        self.rest.shrink_to_fit();
    }

    /// Passes `input` to `decode`. Returns the bytes after the place where that has stopped, if it has.
    pub(crate) fn feed<'a>(&mut self, mut input: &'a [u8], mut decode: impl FnMut(&[u8]) -> Progress) -> &'a [u8] {
        if !self.rest.is_empty() && self.has_stopped && !self.decode_rest(&mut decode) {
            return input;
        }
        while !self.rest.is_empty() {
            let missing = self.needed.saturating_sub(self.rest.len());
            let wanted =
                if missing > 0 { missing } else { memchr::memchr(b'\n', input).map_or(input.len(), |at| at + 1) };
            let (now, later) = input.split_at(wanted.min(input.len()));
            self.rest.extend_from_slice(now);
            input = later;
            if now.is_empty() || self.rest.len() < self.needed || !self.decode_rest(&mut decode) {
                return input;
            }
        }
        self.rest.shrink_to(SPARE_BYTES_MAX);
        let progress = decode(input);
        let Some(needed) = progress.needed else { return &input[progress.taken..] };
        self.rest.extend_from_slice(&input[progress.taken..]);
        self.needed = needed;
        &[]
    }

    /// Returns whether the decoder continues.
    fn decode_rest(&mut self, decode: &mut impl FnMut(&[u8]) -> Progress) -> bool {
        let progress = decode(&self.rest);
        self.rest.drain(..progress.taken);
        self.has_stopped = progress.needed.is_none() && !self.rest.is_empty();
        self.needed = progress.needed.unwrap_or(self.needed);
        progress.needed.is_some()
    }
}
