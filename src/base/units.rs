//! Formats times, durations and sizes. Pure.

use jiff::{Timestamp, ZonedDateTime, tz::Offset};

const MINUTE_SECS: u64 = 60;
const HOUR_SECS: u64 = 60 * MINUTE_SECS;

/// The ways to write a point in time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TimeStyle {
    /// `16:40`
    Minute,
    /// `16:40:05`
    Second,
    /// `21 May`
    Day,
    /// `21 May 2026`
    DayAndYear,
    /// `21 May 16:40`
    DayAndMinute,
    /// `2026-05-21`
    IsoDay,
    /// `2026-05-21 16:40`
    IsoMinute,
    /// `2026-05-21T16:40:05Z`, as run logs store it. Only for UTC.
    Rfc3339,
    /// `20260521T164005Z`, in the name of a backup. Only for UTC.
    BackupName,
    /// `20260521-164005`, after the name of a file that was moved aside.
    FileSuffix,
}

/// Formats a time in the time zone that is `offset` ahead of UTC.
pub fn local_time(time: Timestamp, offset: Offset, style: TimeStyle) -> String {
    let pattern = match style {
        TimeStyle::Minute => "%H:%M",
        TimeStyle::Second => "%H:%M:%S",
        TimeStyle::Day => "%-d %b",
        TimeStyle::DayAndYear => "%-d %b %Y",
        TimeStyle::DayAndMinute => "%-d %b %H:%M",
        TimeStyle::IsoDay => "%Y-%m-%d",
        TimeStyle::IsoMinute => "%Y-%m-%d %H:%M",
        TimeStyle::Rfc3339 => "%Y-%m-%dT%H:%M:%SZ",
        TimeStyle::BackupName => "%Y%m%dT%H%M%SZ",
        TimeStyle::FileSuffix => "%Y%m%d-%H%M%S",
    };
    offset.to_datetime(time).strftime(pattern).to_string()
}

pub fn utc_time(time: Timestamp, style: TimeStyle) -> String {
    local_time(time, Offset::UTC, style)
}

/// Formats a time as `today 16:40`, `yesterday 16:40`, `21 May` or `21 May 2025`.
pub fn relative_time(time: Timestamp, now: &ZonedDateTime) -> String {
    let offset = now.time_zone().to_offset(time);
    let date = offset.to_datetime(time).date();
    let today = now.date();

    let (prefix, style) = if date == today {
        ("today ", TimeStyle::Minute)
    } else if Some(date) == today.yesterday().ok() {
        ("yesterday ", TimeStyle::Minute)
    } else if date.year() == today.year() {
        ("", TimeStyle::Day)
    } else {
        ("", TimeStyle::DayAndYear)
    };
    format!("{prefix}{}", local_time(time, offset, style))
}

/// Formats a recent moment as `just now`, `40 s ago`, `3 min ago` or `2 h ago`.
pub fn ago(seconds: u64) -> String {
    match ago_unit(seconds) {
        (_, _) if seconds == 0 => "just now".to_owned(),
        (length, name) => format!("{} {name} ago", seconds / length),
    }
}

/// The unit that [`ago`] uses: its length in seconds, and its name.
pub fn ago_unit(seconds: u64) -> (u64, &'static str) {
    match seconds {
        ..MINUTE_SECS => (1, "s"),
        MINUTE_SECS..HOUR_SECS => (MINUTE_SECS, "min"),
        _ => (HOUR_SECS, "h"),
    }
}

/// Formats a remaining time as `about 40 s`, or from 90 seconds on, as `about 2 min`.
pub fn estimate(seconds: u64) -> String {
    match seconds {
        ..90 => format!("about {seconds} s"),
        _ => format!("about {} min", (seconds + 30) / 60),
    }
}

/// Formats a time span in its largest useful unit: `40 s`, `90 min`, `30 h`, `3 days`.
pub fn age(seconds: i64) -> String {
    match seconds {
        ..120 => format!("{} s", seconds.max(0)),
        120..7200 => format!("{} min", seconds / 60),
        7200..172_800 => format!("{} h", seconds / 3600),
        _ => format!("{} days", seconds / 86_400),
    }
}

/// Formats a duration as `0:21` or `1:02:03`.
pub fn elapsed(ms: u64) -> String {
    let seconds = ms / 1000 % 60;
    let minutes = ms / 60_000;
    if minutes < 60 {
        format!("{minutes}:{seconds:02}")
    } else {
        format!("{}:{:02}:{seconds:02}", minutes / 60, minutes % 60)
    }
}

/// Formats a duration as `17 s`, `3 min 30 s` or `1 h 2 min`.
pub fn duration(ms: u64) -> String {
    match ms / 1000 {
        s @ ..60 => format!("{s} s"),
        s @ 60..3600 => format!("{} min {} s", s / 60, s % 60),
        s => format!("{} h {} min", s / 3600, s / 60 % 60),
    }
}

/// Like [`duration`], with tenths of a second below a minute: `2.1 s`.
pub fn seconds(ms: u64) -> String {
    if ms < 60_000 { format!("{}.{} s", ms / 1000, ms % 1000 / 100) } else { duration(ms) }
}

/// Formats a duration for a narrow column, as `12.3 s` or `4:05`.
pub fn short_duration(ms: u64) -> String {
    if ms < 60_000 { seconds(ms) } else { elapsed(ms) }
}

/// Like [`short_duration`], with milliseconds below a tenth of a second: `27 ms`.
pub fn precise_duration(ms: u64) -> String {
    if ms < 100 { format!("{ms} ms") } else { short_duration(ms) }
}

/// Formats a duration as `3 ms` or `0.4 ms`.
pub fn millis(us: u64) -> String {
    let whole = us / 1000 + u64::from(us % 1000 >= 500);
    if us < 1000 { format!("0.{} ms", us / 100) } else { format!("{whole} ms") }
}

/// Bytes as etcd prints them: `20 kB`, `1.2 GB`.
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

/// Like [`bytes`], rounded down to whole GB, or to whole MB below 1 GB.
pub fn free_space(free_bytes: u64) -> String {
    match free_bytes {
        ..1_000_000 => "0 MB".to_owned(),
        1_000_000..1_000_000_000 => bytes(free_bytes - free_bytes % 1_000_000),
        _ => bytes(free_bytes - free_bytes % 1_000_000_000),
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
        assert_eq!([27, 2_149, 130_000].map(precise_duration), ["27 ms", "2.1 s", "2:10"]);
        assert_eq!([0, 59, 60, 7_300].map(ago), ["just now", "59 s ago", "1 min ago", "2 h ago"]);
        assert_eq!((millis(3_400).as_str(), millis(400).as_str()), ("3 ms", "0.4 ms"));
        assert_eq!(millis(u64::MAX), "18446744073709552 ms");
        assert_eq!(bytes(u64::MAX), "18446744073 GB");
        assert_eq!((bytes(20_480).as_str(), bytes(1_200_000_000).as_str()), ("20 kB", "1.2 GB"));
        let free = [999_999, 3_900_000, 999_999_999, 8_900_000_000].map(free_space);
        assert_eq!(free, ["0 MB", "3 MB", "999 MB", "8 GB"]);
    }

    #[test]
    fn dates_are_formatted_relative_to_today() {
        let noon: Timestamp = "2026-11-22T12:00:00Z".parse().unwrap();
        let now = noon.to_zoned_datetime(jiff::tz::TimeZone::UTC);
        for (timestamp, message) in [
            ("2026-11-22T09:05:00Z", "today 09:05"),
            ("2026-11-21T16:40:00Z", "yesterday 16:40"),
            ("2026-05-21T16:40:00Z", "21 May"),
            ("2025-05-21T16:40:00Z", "21 May 2025"),
        ] {
            assert_eq!(relative_time(timestamp.parse().unwrap(), &now), message);
        }
    }
}
