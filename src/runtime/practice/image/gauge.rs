//! Estimates mmdebstrap's progress from the package counts in its output, not from elapsed time.

use super::Progress;

/// The stages that mmdebstrap announces ("I: …"), and the percentage at which each starts. Measured
/// on two cores with a nearby mirror; a slow network lengthens only the second and third.
const STAGES: [Stage; 6] = [
    Stage {
        announcement: "I: running apt-get update",
        start_percent: 1,
        activity: "reading Debian's package lists",
    },
    Stage {
        announcement: "I: downloading packages",
        start_percent: 10,
        activity: "downloading the base system",
    },
    Stage {
        announcement: "I: extracting archives",
        start_percent: 20,
        activity: "unpacking the base system",
    },
    Stage {
        announcement: "I: installing essential packages",
        start_percent: 31,
        activity: "installing the base system",
    },
    Stage {
        announcement: "I: installing remaining packages",
        start_percent: 61,
        activity: "installing systemd and openssh-server",
    },
    Stage {
        announcement: "I: running --customize-hook",
        start_percent: 92,
        activity: "downloading the etcd packages for later",
    },
];
/// The percentage at which the last stage ends.
const END_PERCENT: u8 = 96;

struct Stage {
    announcement: &'static str,
    start_percent: u8,
    activity: &'static str,
}

/// Converts output lines to progress updates.
#[derive(Debug, Default)]
pub(super) struct Gauge {
    stage: usize,
    packages: u32,
    done: u32,
    percent: u8,
}

impl Gauge {
    /// Returns the progress that a line indicates, if any. The percentage never decreases.
    pub(super) fn read(&mut self, line: &str) -> Option<Progress> {
        let line = line.trim_end();
        if let Some(index) = STAGES.iter().position(|stage| line.starts_with(stage.announcement)) {
            self.stage = index;
            self.done = 0;
            return Some(self.step(STAGES.get(index)?.activity.to_owned()));
        }
        if let Some(new) = newly_installed(line) {
            self.packages = new;
            return None;
        }

        let package_name =
            |after: &str| after.split([' ', ':']).next().unwrap_or_default().to_owned();
        let activity = if line.starts_with("Get:") {
            format!("downloading {}", downloaded_package(line).unwrap_or("package lists"))
        } else if let Some(rest) = line.strip_prefix("Unpacking ") {
            format!("unpacking {}", package_name(rest))
        } else {
            let rest = line.strip_prefix("Setting up ")?;
            format!("installing {}", package_name(rest))
        };
        self.done = self.done.saturating_add(1);
        Some(self.step(activity))
    }

    fn step(&mut self, activity: String) -> Progress {
        let begin = STAGES.get(self.stage).map_or(0, |stage| stage.start_percent);
        let end = STAGES.get(self.stage + 1).map_or(END_PERCENT, |stage| stage.start_percent);
        // A package is fetched, unpacked and set up: up to three lines.
        let total_lines = self.packages.max(1).saturating_mul(if self.stage < 3 { 1 } else { 3 });
        let within =
            u32::from(end - begin).saturating_mul(self.done.min(total_lines)) / total_lines;
        let percent = begin.saturating_add(u8::try_from(within).unwrap_or(0));
        self.percent = self.percent.max(percent);
        Progress { percent: self.percent, activity }
    }
}

/// The package in one of apt's `Get:` lines; `None` for a package list, which has no version.
fn downloaded_package(line: &str) -> Option<&str> {
    let before_size: Vec<_> = line.split(' ').take_while(|word| !word.starts_with('[')).collect();
    match before_size[..] {
        [_get, _mirror, _suite, _list_arch, package, _arch, _version] => Some(package),
        _ => None,
    }
}

fn newly_installed(line: &str) -> Option<u32> {
    let (head, _) = line.split_once(" newly installed")?;
    head.rsplit(' ').next()?.parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    const OUTPUT: &str = "\
I: automatically chosen mode: root
I: running apt-get update...
Get:1 http://mirror.example/debian bookworm InRelease [151 kB]
Fetched 9417 kB in 2s (4796 kB/s)
I: downloading packages with apt...
0 upgraded, 2 newly installed, 0 to remove and 0 not upgraded.
Get:1 http://mirror.example/debian bookworm/main amd64 libc6 amd64 2.36-9 [2757 kB]
I: extracting archives...
I: installing essential packages...
Unpacking libc6:amd64 (2.36-9) ...
Setting up libc6:amd64 (2.36-9) ...
I: installing remaining packages inside the chroot...
0 upgraded, 1 newly installed, 0 to remove and 0 not upgraded.
Unpacking openssh-server (1:9.2p1-2) ...
Setting up openssh-server (1:9.2p1-2) ...
I: running --customize-hook in shell: sh -c 'chroot' exec /image
I: cleaning package lists and apt cache...
I: success in 26.7 seconds
";

    #[test]
    fn progress_names_the_activity_and_never_decreases() {
        let mut gauge = Gauge::default();
        let steps: Vec<_> = OUTPUT.lines().filter_map(|l| gauge.read(l)).collect();
        assert!(steps.is_sorted_by_key(|s| s.percent), "{steps:?}");
        let activity: Vec<_> = steps.iter().map(|s| s.activity.as_str()).collect();
        assert!(activity.contains(&"downloading libc6"), "{activity:?}");
        assert!(activity.contains(&"unpacking openssh-server"), "{activity:?}");
        assert!(activity.contains(&"installing openssh-server"), "{activity:?}");
        assert_eq!(steps.last().map(|s| s.percent), Some(92));
    }

    #[test]
    fn a_package_list_is_not_taken_for_a_package() {
        for line in [
            "Get:1 http://mirror.example/debian bookworm InRelease [151 kB]",
            "Get:4 http://mirror.example/debian bookworm/main amd64 Packages [8792 kB]",
        ] {
            assert_eq!(Gauge::default().read(line).unwrap().activity, "downloading package lists");
        }
    }

    #[test]
    fn hostile_counts_do_not_pass_the_end_of_their_stage() {
        let mut gauge = Gauge::default();
        gauge.read("I: installing remaining packages inside the chroot...");
        gauge.read("0 upgraded, 4294967295 newly installed, 0 to remove");
        for _ in 0..1000 {
            gauge.read("Unpacking x (1) ...");
        }
        gauge.read("0 upgraded, 0 newly installed, 0 to remove");
        let step = gauge.read("Setting up x (1) ...").unwrap();
        assert!(step.percent <= 92, "{step:?}");
    }
}
