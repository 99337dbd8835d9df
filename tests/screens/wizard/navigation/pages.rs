//! The wizard's pages, filled in as a user would, for tests to start from.

use crossterm::event::KeyCode;
use quorate::{
    app::{cluster_list::Folder, known_clusters::ClusterSummary},
    cluster::Release,
    logic::{machine_kind::MachineKind, survey::Facts},
    runtime::{
        practice::{Check, Verdict},
        ssh::connect::{AuthMethod, RootAccess},
    },
    ui::screen::{
        Context, Effect, Job, JobError, JobProgress, Model, Msg, PageId,
        lab::LabResult,
        update,
        wizard::{
            WizardJob, WizardProgress, WizardResult,
            answers::nodes::{LoginResult, LoginStage},
        },
    },
};

use crate::key;

/// The lab's own line, with its missing colon.
const PASTED: &str = "ETCD_INITIAL_CLUSTER=\"icc-etcd-1=https://198.18.30.32:2380,\
icc-etcd-2=https://198.18.30.33:2380,icc-etcd-3=https://198.18.30.34:2380,\
icc-etcd-4=https://198.18.30.352380,icc-etcd-5=https://198.18.30.36:2380\"";

/// The Welcome page, with the checks of this computer finished.
pub(crate) fn welcome() -> Model {
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    model.answers.etcd.propose_token(Some(2026));
    let checks = [
        ("root", Verdict::Ok, "sudo asks once, for the machines and their network", ""),
        (
            "packages",
            Verdict::Warning,
            "not installed: mmdebstrap",
            "quorate asks, then runs: apt-get install mmdebstrap",
        ),
        ("disk", Verdict::Ok, "900 MB in /var/lib/quorate; 41 GB free", ""),
        ("overlay", Verdict::Ok, "the kernel supports overlayfs", ""),
        ("network", Verdict::Ok, "downloads 80 MB once, then works offline", ""),
    ];
    let check = |(what, verdict, says, way_out): (&'static str, Verdict, &str, &str)| Check {
        to_install: Vec::from_iter((what == "packages").then_some("mmdebstrap")),
        label: what.to_owned(),
        verdict,
        message: says.to_owned(),
        remedy: way_out.to_owned(),
    };
    update(&mut model, Msg::Done(WizardResult::HostChecked(checks.map(check).into()).into()));
    for (name, machines, verdict, says, when, unfinished) in [
        (
            "icc-etcd",
            MachineKind::Live,
            Verdict::Wrong,
            "certificates are not valid now",
            "21 May",
            false,
        ),
        (
            "practice",
            MachineKind::Practice,
            Verdict::Warning,
            "stopped in Install, 3 of 5 done",
            "yesterday 16:40",
            true,
        ),
        ("old", MachineKind::Live, Verdict::Ok, "5 of 5 up", "3 Mar 2025", false),
    ] {
        let known = ClusterSummary {
            is_switched_off: false,
            name: name.parse().expect("a name"),
            machines,
            verdict: Some(verdict),
            summary: says.to_owned(),
            time_label: when.to_owned(),
            folder: Folder::Known,
            argument: name.to_owned(),
            file: format!("/home/ops/{name}/cluster.toml").into(),
            unfinished,
        };
        update(&mut model, Msg::Progress(WizardProgress::ClusterFound(known).into()));
    }
    model
}

/// Facts of a Debian 12 node whose clock is `ahead_ms` ahead.
pub(crate) fn facts(ahead_ms: i64) -> Box<Facts> {
    let disk = Some((18_000_000, "ext4".to_owned()));
    Box::new(Facts { ahead_ms, disk, ..Facts::assumed(Release::Bookworm) })
}

/// A successful login with a key from the agent.
pub(crate) fn logged_in(root: RootAccess, took_ms: u64, facts: Option<Box<Facts>>) -> LoginResult {
    let file = Some("/home/ops/.ssh/id_ed25519".into());
    let with = AuthMethod::Agent { file, comment: "ops@desk".to_owned() };
    let user = "ops".to_owned();
    LoginResult::LoggedIn {
        user,
        auth_method: with,
        root,
        took_ms: Some(took_ms),
        facts,
        caller: None,
    }
}

/// The Nodes page with the lab's list pasted, and login results for four rows.
pub(crate) fn nodes() -> Model {
    let mut model = welcome();
    key(&mut model, KeyCode::Down);
    key(&mut model, KeyCode::Enter);
    let effects = update(&mut model, Msg::Paste(PASTED.to_owned()));
    let tried = effects
        .iter()
        .filter(|e| matches!(e, Effect::Job(Job::Wizard(WizardJob::TryLogin(_)))))
        .count();
    assert_eq!(tried, 4, "every row but the one with the typo is tried");
    let within = |took_ms, ahead_ms| logged_in(RootAccess::Sudo, took_ms, Some(facts(ahead_ms)));
    let out = |at, reason: &str| LoginResult::Failed { stage: at, reason: reason.to_owned() };
    for (address, tried) in [
        ("198.18.30.32", within(11, 0)),
        ("198.18.30.33", out(LoginStage::NewKey, "its host key is not known")),
        ("198.18.30.34", within(9, 1400)),
    ] {
        let address = address.parse().expect("an address");
        update(&mut model, Msg::Done(WizardResult::LoginFinished { address, login: tried }.into()));
    }
    model
}

/// The etcd page, with all nodes valid.
pub(crate) fn etcd() -> Model {
    let mut model = nodes();
    key(&mut model, KeyCode::Enter);
    for address in ["198.18.30.33", "198.18.30.35", "198.18.30.36"] {
        let tried = logged_in(RootAccess::Sudo, 12, Some(facts(0)));
        update(
            &mut model,
            Msg::Done(
                WizardResult::LoginFinished {
                    address: address.parse().expect("one"),
                    login: tried,
                }
                .into(),
            ),
        );
    }
    (0..2).for_each(|_| key(&mut model, KeyCode::Enter));
    assert_eq!(model.page, PageId::ETCD);
    model
}

/// The Building page with a guess typed in, and after the build has failed.
pub(crate) fn building() -> [Model; 2] {
    let mut model = Model::from(Context { page: PageId::Building, ..Context::default() });
    let doing = "installing systemd, openssh-server".to_owned();
    update(&mut model, Msg::Progress(JobProgress::Build { percent: 1, task: doing.clone() }));
    update(&mut model, Msg::Tick(std::time::Duration::from_secs(50)));
    update(&mut model, Msg::Progress(JobProgress::Build { percent: 66, task: doing }));
    key(&mut model, KeyCode::Char('3'));
    key(&mut model, KeyCode::Char('5'));
    let mut failed = Model::from(Context { page: PageId::Building, ..Context::default() });
    update(
        &mut failed,
        Msg::Done(
            LabResult::BuildFinished(Err(JobError::new(
                "E: Unable to locate package\nis the network up?",
            )))
            .into(),
        ),
    );
    [model, failed]
}
