//! The sizes of what every idle stream or replica holds. Each limit is a size class of the allocator, so the next byte costs
//! hundreds. What most streams do not use belongs in a `Box`.

use jetstream::Stream;
use jetstream_api::StreamConfig;
use jetstream_replica::Applied;
use store::FileStore;

#[test]
fn the_parts_of_an_idle_stream_stay_in_their_size_classes() {
    let counts_of_arc = 2 * size_of::<usize>();
    for (name, bytes, bytes_max) in [
        ("StreamConfig", size_of::<StreamConfig>() + counts_of_arc, 448),
        ("Stream", size_of::<Stream>(), 1536),
        ("FileStore", size_of::<FileStore>(), 1792),
        ("Applied", size_of::<Applied>(), 512),
    ] {
        assert!(bytes <= bytes_max, "{name} takes {bytes} bytes, the limit is {bytes_max}");
    }
}
