//! Names of files that are made of those of streams and consumers, which alone may be as long as a file's name.

use sha2::{Digest, Sha256};

/// The longest name of a file, in bytes.
const FILE_NAME_LEN_MAX: usize = 255;
/// What a name has behind it while the file is replaced.
const TEMPORARY: &str = ".tmp";

/// The name of a file: `name` with an ending. A name that is too long for that is cut; a digest of all of it keeps it unique.
pub fn own_name(name: &str, ending: &str) -> String {
    let room = FILE_NAME_LEN_MAX - TEMPORARY.len() - ending.len();
    if name.len() <= room {
        return format!("{name}{ending}");
    }
    let digest = Sha256::digest(name.as_bytes()).iter().take(16).map(|byte| format!("{byte:02x}")).collect::<String>();
    let kept = name.floor_char_boundary(room - digest.len() - 1);
    format!("{}.{digest}{ending}", name.get(..kept).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_names_fit_and_stay_apart() {
        assert_eq!(own_name("ORDERS", ".log"), "ORDERS.log");
        let long = "\u{e4}".repeat(127);
        let names = [own_name(&long, ".log"), own_name(&format!("{long}x"), ".log"), own_name(&long, ".meta")];
        for (place, name) in names.iter().enumerate() {
            assert!(name.len() + TEMPORARY.len() <= FILE_NAME_LEN_MAX, "{name}");
            assert!(!names[..place].contains(name), "{name}");
        }
    }
}
