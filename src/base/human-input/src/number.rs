//! Sizes, counts and percentages: `1.5 GiB`, `250,000`, `25%`.

use crate::error::Error;

const SIZE: &str = "a size such as 128, 64KB or 1.5 GiB";
const COUNT: &str = "a count such as 250000, 250,000 or 10k";
const PERCENT: &str = "a percentage from 0 to 100";

/// What a single letter after a size stands for; with `B` or `iB` after it, it is always a power of 1024.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LetterUnits {
    /// `1K` is 1024 bytes, as on the command line of the official tool.
    Binary,
    /// `1K` is 1000 bytes, as in configurations of servers.
    Decimal,
}

/// Reads a size in bytes; all units are powers of 1024.
///
/// # Errors
/// It is not one, or has more than 64 bits.
pub fn size(text: &str) -> Result<u64, Error> {
    size_with(text, LetterUnits::Binary)
}

/// Reads a size in bytes.
pub fn size_with(text: &str, letters: LetterUnits) -> Result<u64, Error> {
    let unlike = || Error::Unlike { text: text.to_owned(), expected: SIZE };
    let (number, unit) = split(text);
    let number = Decimal::read(text, number)?.ok_or_else(unlike)?;
    let unit = unit.to_ascii_lowercase();
    if matches!(unit.as_str(), "" | "b" | "byte" | "bytes") {
        number.check_thousands(text)?;
        return number.times(1).filter(|_| number.is_whole()).ok_or_else(|| Error::Fraction { text: text.to_owned() });
    }
    let power = unit.chars().next().and_then(|letter| "kmgtpe".find(letter)).ok_or_else(unlike)? + 1;
    let base: u64 = match (unit.get(1..), letters) {
        (Some(""), LetterUnits::Decimal) => 1_000,
        (Some("" | "b" | "i" | "ib"), _) => 1_024,
        (_, _) => return Err(unlike()),
    };
    let factor = u32::try_from(power).ok().and_then(|power| base.checked_pow(power));
    factor.and_then(|factor| number.times(factor)).ok_or_else(|| Error::TooLarge { text: text.to_owned() })
}

/// Reads a whole number with separators between thousands, or with `k`, `M` or `G`, which are powers of 1000.
///
/// # Errors
/// It is not one, or has more than 64 bits.
pub fn count(text: &str) -> Result<u64, Error> {
    let unlike = || Error::Unlike { text: text.to_owned(), expected: COUNT };
    let (number, unit) = split(text);
    let number = Decimal::read(text, number)?.ok_or_else(unlike)?;
    let factor = match unit {
        "" => number.check_thousands(text).map(|()| 1)?,
        // Neither `m`, which could mean minutes, nor `b`, which could mean bytes.
        "k" | "K" => 1_000,
        "M" => 1_000_000,
        "G" => 1_000_000_000,
        _ => return Err(unlike()),
    };
    if !number.is_whole_times(factor) {
        return Err(Error::Fraction { text: text.to_owned() });
    }
    number.times(factor).ok_or_else(|| Error::TooLarge { text: text.to_owned() })
}

/// Reads a whole percentage, with or without its sign.
///
/// # Errors
/// It is not one.
pub fn percent(text: &str) -> Result<u8, Error> {
    let unlike = || Error::Unlike { text: text.to_owned(), expected: PERCENT };
    let (number, sign) = split(text);
    let number = Decimal::read(text, number)?.ok_or_else(unlike)?;
    if !matches!(sign, "" | "%") {
        return Err(unlike());
    }
    if !number.is_whole() {
        return Err(Error::Fraction { text: text.to_owned() });
    }
    number.times(1).and_then(|number| u8::try_from(number).ok()).filter(|number| *number <= 100).ok_or_else(unlike)
}

/// Splits a value at its unit. Blanks around both do not count.
fn split(text: &str) -> (&str, &str) {
    let text = text.trim();
    let end = text.find(|c: char| c.is_alphabetic() || c == '%').unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    (number.trim_end(), unit)
}

/// A number that is not negative, as it is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Decimal {
    digits: u128,
    /// How many of them are behind the point.
    places: u32,
}

/// Longer numbers are rejected.
const DIGITS_MAX: usize = 30;

impl Decimal {
    /// Reads a number; `None` if it is none. `whole` is the value that an error names.
    pub(crate) fn read(whole: &str, text: &str) -> Result<Option<Self>, Error> {
        let (integer, fraction) = text.split_once('.').unwrap_or((text, ""));
        let mut digits = String::new();
        let mut groups = integer.split(is_separator);
        digits.push_str(groups.next().unwrap_or_default());
        for group in groups {
            if group.len() != 3 || digits.is_empty() || digits.len() > DIGITS_MAX || !is_number(group) {
                return match integer.split_once(',') {
                    Some((before, after)) if is_number(before) && is_number(after) && fraction.is_empty() => {
                        let instead = whole.replacen(',', ".", 1);
                        Err(Error::Comma { text: whole.to_owned(), instead })
                    }
                    Some(_) | None => Ok(None),
                };
            }
            digits.push_str(group);
        }
        // The first of several groups has one to three digits.
        let is_grouped = digits.len() != integer.len();
        let first = integer.find(is_separator).unwrap_or(0);
        if (is_grouped && !(1..=3).contains(&first)) || digits.len() + fraction.len() > DIGITS_MAX {
            return Ok(None);
        }
        digits.push_str(fraction);
        if !is_number(&digits) {
            return Ok(None);
        }
        let places = u32::try_from(fraction.len()).unwrap_or(u32::MAX);
        Ok(digits.parse().ok().map(|digits| Self { digits, places }))
    }

    /// Whether the point of a whole number could separate thousands, as in 250.000.
    fn check_thousands(self, whole: &str) -> Result<(), Error> {
        if self.places == 3 { Err(Error::Point { text: whole.to_owned() }) } else { Ok(()) }
    }

    fn is_whole(self) -> bool {
        self.is_whole_times(1)
    }

    fn is_whole_times(self, factor: u64) -> bool {
        self.scaled(factor).is_some_and(|(_, rest)| rest == 0)
    }

    /// The whole part of a product.
    pub(crate) fn times(self, factor: u64) -> Option<u64> {
        self.scaled(factor).and_then(|(whole, _)| u64::try_from(whole).ok())
    }

    /// The product and what is left of it behind the point.
    fn scaled(self, factor: u64) -> Option<(u128, u128)> {
        let one = 10_u128.checked_pow(self.places)?;
        let whole = self.digits / one;
        let part = self.digits % one;
        // Both parts apart, so that a long fraction does not overflow; of such a one, digits that do not count are left out.
        let (part, one) = if self.places > 18 {
            let cut = 10_u128.checked_pow(self.places - 18)?;
            (part / cut, 10_u128.pow(18))
        } else {
            (part, one)
        };
        let product = part.checked_mul(u128::from(factor))?;
        Some((whole.checked_mul(u128::from(factor))?.checked_add(product / one)?, product % one))
    }
}

fn is_number(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// What people and spreadsheets put between thousands.
fn is_separator(c: char) -> bool {
    matches!(c, ',' | '_' | '\'' | '’' | ' ' | '\u{a0}' | '\u{2009}' | '\u{202f}')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_have_units_fractions_and_separators() {
        for (text, bytes) in [
            ("128", 128),
            ("128B", 128),
            ("1023 B", 1023),
            ("1K", 1 << 10),
            ("1kb", 1 << 10),
            ("1GB", 1 << 30),
            ("1.0 GiB", 1 << 30),
            ("1.5 KiB", 1536),
            ("2 MB", 2 << 20),
            ("1,048,576", 1 << 20),
            ("1 048 576", 1 << 20),
            ("1\u{202f}048\u{202f}576 bytes", 1 << 20),
            ("8 EiB", 8 << 60),
            (" 64K ", 64 << 10),
        ] {
            assert_eq!(size(text), Ok(bytes), "{text}");
        }
        for bad in ["", "K", "1X", "1KBB", "99999999999T", "-1", "1.2.3K", ".", "1..5K", "1,04K", "12 34K", "16 EiB"] {
            assert!(size(bad).is_err(), "{bad}");
        }
        assert_eq!(size("1.5"), Err(Error::Fraction { text: "1.5".to_owned() }));
        assert_eq!(size("1,5 GB"), Err(Error::Comma { text: "1,5 GB".to_owned(), instead: "1.5 GB".to_owned() }));
    }

    #[test]
    fn letters_alone_are_thousands_in_configurations() {
        let size = |text| size_with(text, LetterUnits::Decimal);
        assert_eq!((size("2M"), size("2MB"), size("2 MiB")), (Ok(2_000_000), Ok(2 << 20), Ok(2 << 20)));
    }

    #[test]
    fn counts_are_whole() {
        for (text, number) in [
            ("0", 0),
            ("250000", 250_000),
            ("250,000", 250_000),
            ("250_000", 250_000),
            ("250'000", 250_000),
            ("1,234,567", 1_234_567),
            ("10k", 10_000),
            ("1.5M", 1_500_000),
            ("5.0", 5),
            ("18446744073709551615", u64::MAX),
        ] {
            assert_eq!(count(text), Ok(number), "{text}");
        }
        assert_eq!(count("250.000"), Err(Error::Point { text: "250.000".to_owned() }));
        for bad in [
            "",
            "1.5",
            "1.234",
            "-1",
            "1234,567",
            "1,23",
            "1,2345",
            "x",
            "18446744073709551616",
            "1 h",
            "5m",
            "64B",
            "²",
        ] {
            assert!(count(bad).is_err(), "{bad}");
        }
    }

    #[test]
    fn percentages_may_have_their_sign() {
        for text in ["25%", "25 %", "25", "25.0%"] {
            assert_eq!(percent(text), Ok(25), "{text}");
        }
        for bad in ["101", "0.25", "25%%", "%", "a", "25 percent"] {
            assert!(percent(bad).is_err(), "{bad}");
        }
    }
}
