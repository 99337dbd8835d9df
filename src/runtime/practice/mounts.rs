//! Reads the mount table (proc(5), mountinfo).

use std::path::{Path, PathBuf};

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Mount {
    pub(super) point: PathBuf,
    pub(super) file_system: String,
    /// The writable layer, if the mount is an overlay.
    pub(super) upper: Option<PathBuf>,
}

/// Returns the mounts that a process sees, in mount order.
pub(super) fn of_process(process: &str) -> Vec<Mount> {
    let text = std::fs::read_to_string(format!("/proc/{process}/mountinfo")).unwrap_or_default();
    text.lines().filter_map(parse_line).collect()
}

/// Returns the mounts at or under `dir`, deepest last.
pub(super) fn under(dir: &Path) -> Vec<Mount> {
    of_process("self").into_iter().filter(|m| m.point.starts_with(dir)).collect()
}

pub(super) fn is_mount_point(dir: &Path) -> bool {
    of_process("self").iter().any(|m| m.point == dir)
}

fn parse_line(line: &str) -> Option<Mount> {
    let (head, tail) = line.split_once(" - ")?;
    let point = PathBuf::from(head.split(' ').nth(4)?);
    let mut tail = tail.split(' ');
    let file_system = tail.next()?.to_owned();
    let options = tail.nth(1).unwrap_or_default();
    let upper = options.split(',').find_map(|o| o.strip_prefix("upperdir=")).map(PathBuf::from);
    let upper = if file_system == "overlay" { upper } else { None };
    Some(Mount { point, file_system, upper })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_overlays_have_an_upper_dir() {
        let line = "99 79 0:39 / / rw,relatime shared:1 master:2 - overlay overlay \
                    rw,lowerdir=/q/image,upperdir=/q/m/upper,workdir=/q/m/work,uuid=on";
        let mount = Mount {
            point: "/".into(),
            file_system: "overlay".into(),
            upper: Some("/q/m/upper".into()),
        };
        assert_eq!(parse_line(line), Some(mount));
        let line = "22 27 0:21 / /proc rw,relatime - proc proc rw,upperdir=/q/m/upper";
        assert_eq!(
            parse_line(line),
            Some(Mount { point: "/proc".into(), file_system: "proc".into(), upper: None })
        );
        assert_eq!(parse_line("nonsense"), None);
    }
}
