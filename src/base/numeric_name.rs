//! Host names that consist of numbers, such as `11` or `198.19.30`.
//!
//! The resolver and ssh turn them into addresses that nobody meant: 0.0.0.11 and 198.19.0.30
//! (`inet_aton(3)`). quorate never looks them up.

use std::net::Ipv4Addr;

/// Whether `host` has only numbers and dots, but is not a valid address.
pub fn is_numeric_name(host: &str) -> bool {
    let is_number = |part: &str| part.bytes().all(|b| b.is_ascii_digit()) || number(part).is_some();
    !host.is_empty() && host.split('.').all(is_number) && host.parse::<Ipv4Addr>().is_err()
}

/// Whether `address` is what the C library makes of the numbers in `host`.
pub(crate) fn is_made_up(host: &str, address: &str) -> bool {
    let numbers: Option<Vec<_>> = host.split('.').map(number).collect();
    let Some((last, octets)) = numbers.as_deref().and_then(<[u32]>::split_last) else {
        return false;
    };

    // The last number fills all remaining bytes.
    let bits =
        octets.iter().zip([24, 16, 8]).fold(*last, |bits, (octet, shift)| bits | (octet << shift));
    is_numeric_name(host) && address.parse() == Ok(Ipv4Addr::from_bits(bits))
}

/// Reads a decimal, octal or hexadecimal number, as C does.
fn number(text: &str) -> Option<u32> {
    match text.to_ascii_lowercase().strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => u32::from_str_radix(text, if text.starts_with('0') { 8 } else { 10 }).ok(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_from_numbers_is_told_from_that_of_an_alias() {
        for (host, address) in [
            ("11", "0.0.0.11"),
            ("198.19.30", "198.19.0.30"),
            ("192.0.2.010", "192.0.2.8"),
            ("0x7f.1", "127.0.0.1"),
        ] {
            assert!(is_made_up(host, address) && !is_made_up(host, "192.0.2.1"), "{host}");
        }
        for host in ["192.0.2.1", "1a", "1.example", "::1", "beef"] {
            assert!(!is_numeric_name(host), "{host}");
        }
    }
}
