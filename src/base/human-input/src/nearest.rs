//! Suggestions for mistyped names.

/// Longer texts get no suggestion, since the time of a comparison grows with the square of their length.
const LETTERS_MAX: usize = 256;

/// Returns the first of the known names that are nearest to a wrong one, if it is near enough to be a slip.
///
/// A slip is a letter that is added, omitted, replaced, or swapped with its neighbour. Case does not count.
pub fn nearest<'a>(known: impl IntoIterator<Item = &'a str>, wrong: &str) -> Option<&'a str> {
    let wrong = wrong.to_lowercase();
    let letters = wrong.chars().count();
    if letters > LETTERS_MAX {
        return None;
    }
    let slips_max = (letters / 3).clamp(1, 3).min(letters.saturating_sub(1));
    known
        .into_iter()
        .filter(|name| name.chars().count().abs_diff(letters) <= slips_max)
        .map(|name| (strsim::osa_distance(&name.to_lowercase(), &wrong), name))
        .filter(|(slips, _)| *slips <= slips_max)
        .min_by_key(|(slips, _)| *slips)
        .map(|(_, name)| name)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_near_names_are_proposed() {
        let names = ["max_payload", "max_pending", "port", "ORDERS", "S"];
        for (wrong, meant) in [("max_paylod", "max_payload"), ("prot", "port"), ("order", "ORDERS"), ("s", "S")] {
            assert_eq!(nearest(names, wrong), Some(meant));
        }
        for wrong in ["zebra", "host", "T", ""] {
            assert_eq!(nearest(names, wrong), None, "{wrong}");
        }
    }
}
