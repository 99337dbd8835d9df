//! The machines that a test starts with.

use quorate::cluster::Release;

use super::image::Content;

/// How far a lab is prepared.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    Nothing,
    Image,
    Bare,
    /// Like `Bare`, from an image with more or other software.
    Custom(Content),
    Installed,
    Cluster {
        members: usize,
    },
}

/// Whether `cargo test` or `cargo bench` runs an entry of the suite.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Role {
    Test,
    Benchmark,
    Both,
}

#[derive(Clone, Copy, Debug)]
pub(crate) struct Fixture {
    pub(crate) stage: Stage,
    pub(crate) release: Release,
    /// The release of etcd, instead of Debian's package.
    pub(crate) etcd: Option<&'static str>,
    /// 3, 5 or 7.
    pub(crate) machines: usize,
    pub(crate) alone: bool,
    pub(crate) is_long: bool,
    pub(crate) in_gate: bool,
    pub(crate) role: Role,
}

/// No image and no machines: the test builds both.
pub(crate) fn nothing() -> Fixture {
    Fixture::new(Stage::Nothing, 5)
}

/// The Debian image, but no machines.
pub(crate) fn image() -> Fixture {
    Fixture::new(Stage::Image, 5)
}

/// Running machines without etcd.
pub(crate) fn bare(machines: usize) -> Fixture {
    Fixture::new(Stage::Bare, machines)
}

/// Running machines with Puppet, but without etcd.
pub(crate) fn with_puppet(machines: usize) -> Fixture {
    Fixture::new(Stage::Custom(Content::DebianWithPuppet), machines)
}

/// Running machines with ufw, which is still off.
pub(crate) fn with_ufw(machines: usize) -> Fixture {
    Fixture::new(Stage::Custom(Content::DebianWithUfw), machines)
}

/// Running machines with ufw and firewalld, which are both off.
pub(crate) fn with_both_firewalls(machines: usize) -> Fixture {
    Fixture::new(Stage::Custom(Content::DebianWithBothFirewalls), machines)
}

/// Three running machines with fail2ban, which is still off.
pub(crate) fn with_fail2ban() -> Fixture {
    Fixture::new(Stage::Custom(Content::DebianWithFail2ban), 3).on(Release::Trixie)
}

/// Running stand-ins for Rocky Linux, with firewalld on.
pub(crate) fn rocky_stand_ins(machines: usize) -> Fixture {
    Fixture::new(Stage::Custom(Content::RockyStandIn), machines)
}

/// Three running machines that can become any of [`super::variant`].
pub(crate) fn variants() -> Fixture {
    Fixture::new(Stage::Custom(Content::Variants), 3).on(Release::Trixie)
}

/// Three running machines whose disks can boot as a [`super::virtual_machine`].
pub(crate) fn with_selinux() -> Fixture {
    Fixture::new(Stage::Custom(Content::DebianWithSelinux), 3)
}

/// Machines with etcd's packages but no cluster, as `reset` leaves them.
pub(crate) fn installed(machines: usize) -> Fixture {
    Fixture::new(Stage::Installed, machines)
}

/// A healthy cluster on the first machines of the smallest lab that fits.
pub(crate) fn cluster(members: usize) -> Fixture {
    Fixture::new(Stage::Cluster { members }, members.max(3) | 1)
}

impl Fixture {
    fn new(stage: Stage, machines: usize) -> Self {
        Self {
            stage,
            release: Release::default(),
            etcd: None,
            machines,
            alone: false,
            is_long: false,
            in_gate: false,
            role: Role::Test,
        }
    }

    /// The same for all fixtures that boot from the same snapshot. `None` if there is no snapshot.
    pub(crate) fn snapshot_name(self) -> Option<String> {
        let members = match self.stage {
            Stage::Cluster { members } => members,
            Stage::Installed => 0,
            Stage::Nothing | Stage::Image | Stage::Bare | Stage::Custom(_) => return None,
        };
        Some(format!(
            "{}-{members}-of-{}-{}",
            self.release,
            self.machines,
            self.etcd.unwrap_or("package")
        ))
    }

    pub(crate) fn on(self, release: Release) -> Self {
        Self { release, ..self }
    }

    /// The cluster runs this release, on machines that have never had Debian's package.
    pub(crate) fn etcd(self, version: &'static str) -> Self {
        Self { etcd: Some(version), ..self }
    }

    /// Adds spare machines, up to this total.
    pub(crate) fn machines(self, machines: usize) -> Self {
        Self { machines, ..self }
    }

    /// For a test that would disturb others, or that they would disturb: no other runs meanwhile.
    pub(crate) fn alone(self) -> Self {
        Self { alone: true, ..self }
    }

    /// For a test that compiles quorate or emulates a computer. It runs alone, in a part of its own.
    pub(crate) fn long(self) -> Self {
        Self { is_long: true, ..self.alone() }
    }

    /// For a test that also has speed limits, which [`crate::speed`] applies. As a benchmark, it runs alone.
    pub(crate) fn timed(self) -> Self {
        Self { role: Role::Both, alone: self.alone || crate::speed::is_benchmark_run(), ..self }
    }

    /// Like [`Self::timed`], for an entry that only measures speed. `cargo test` leaves it out.
    pub(crate) fn benchmark(self) -> Self {
        Self { role: Role::Benchmark, ..self.alone() }
    }

    /// Puts the test into the gate, which every change has to pass before it lands.
    pub(crate) fn gate(self) -> Self {
        Self { in_gate: true, ..self }
    }
}
