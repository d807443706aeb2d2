//! The URLs of monitoring requests: escaping keeps their meaning, wherever the reads are cut.

use monitor_api::{TargetEscaper, unescape_path};

pub const WORDS: &[&str] = &[
    "GET /",
    " HTTP/1.1\r\n",
    "\r\n",
    "\n",
    "Content-Length: ",
    "Transfer-Encoding: chunked",
    "3",
    ">",
    "#",
    "%",
    "%2F",
];

pub fn run(input: &[u8]) {
    let escape = |input: &[u8], read_len: usize| {
        let (mut escaper, mut out) = (TargetEscaper::default(), Vec::new());
        input.chunks(read_len).for_each(|read| escaper.escape(read, &mut out));
        out
    };
    let whole = escape(input, usize::MAX);
    assert_eq!(escape(input, 1), whole, "a cut changes what is read");
    assert_eq!(escape(&whole, usize::MAX), whole, "escaping moves the end of a request");
    if let Ok(text) = str::from_utf8(input) {
        assert_eq!(unescape_path(&String::from_utf8_lossy(&whole)), unescape_path(text));
    }
}
