//! Formats spans of time and sizes for display. Pure.

/// Formats a time span in its largest useful unit: `40 s`, `90 min`, `30 h`, `3 days`.
#[must_use]
pub fn age(seconds: i64) -> String {
    match seconds {
        ..120 => format!("{} s", seconds.max(0)),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

/// Formats a duration as `0:21` or `1:02:03`.
#[must_use]
pub fn elapsed(ms: u64) -> String {
    let (s, m) = (ms / 1000 % 60, ms / 60_000);
    if m < 60 { format!("{m}:{s:02}") } else { format!("{}:{:02}:{s:02}", m / 60, m % 60) }
}

/// Formats a duration as `17 s`, `3 min 30 s` or `1 h 2 min`.
#[must_use]
pub fn duration(ms: u64) -> String {
    match ms / 1000 {
        s @ ..60 => format!("{s} s"),
        s @ 60..3600 => format!("{} min {} s", s / 60, s % 60),
        s => format!("{} h {} min", s / 3600, s / 60 % 60),
    }
}

/// Like [`duration`], with tenths of a second below a minute: `2.1 s`.
#[must_use]
pub fn seconds(ms: u64) -> String {
    if ms < 60_000 { format!("{}.{} s", ms / 1000, ms % 1000 / 100) } else { duration(ms) }
}

/// Formats a duration as `3 ms` or `0.4 ms`.
#[must_use]
pub fn millis(us: u64) -> String {
    let whole = us / 1000 + u64::from(us % 1000 >= 500);
    if us < 1000 { format!("0.{} ms", us / 100) } else { format!("{whole} ms") }
}

/// Bytes as etcd prints them: `20 kB`, `1.2 GB`.
#[must_use]
pub fn bytes(bytes: u64) -> String {
    let units = [(1_000_000_000, "GB"), (1_000_000, "MB"), (1_000, "kB")];
    let Some((size, unit)) = units.into_iter().find(|(size, _)| bytes >= *size) else {
        return format!("{bytes} B");
    };
    let tenths = bytes / (size / 10);
    if tenths < 100 && !tenths.is_multiple_of(10) {
        format!("{}.{} {unit}", tenths / 10, tenths % 10)
    } else {
        format!("{} {unit}", bytes / size)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_easy_to_read() {
        assert_eq!(elapsed(21_400), "0:21");
        assert_eq!(elapsed(3_723_000), "1:02:03");
        let formatted = [17_900, 210_000, 3_723_000].map(duration);
        assert_eq!(formatted, ["17 s", "3 min 30 s", "1 h 2 min"]);
        assert_eq!(seconds(2_149), "2.1 s");
        assert_eq!((millis(3_400).as_str(), millis(400).as_str()), ("3 ms", "0.4 ms"));
        assert_eq!(millis(u64::MAX), "18446744073709552 ms");
        assert_eq!(bytes(u64::MAX), "18446744073 GB");
        assert_eq!((bytes(20_480).as_str(), bytes(1_200_000_000).as_str()), ("20 kB", "1.2 GB"));
    }
}
