//! Earlier attempts, made with plain commands. Each goes through the wizard to the member table.

use quorate::{cluster::etcd::variable, logic::script::here_doc};

use super::review::{home, wizard};
use crate::{
    shared::session::Session,
    support::{
        application::install_packages_on,
        firewall::start_firewalld,
        foreign::unpack_release,
        lab::{Lab, wait_until},
        releases::PREVIOUS,
        screen::{DOWN, RIGHT},
        wizard::{choose_local_release, continue_to, walk_to_etcd_page},
    },
};

/// Prints the processes that are not etcd's, and have to survive.
const OTHER_SERVICES: &str = "systemctl show -p MainPID ssh cron supervisor\n\
                              pgrep -xf 'sleep infinity' || :\n";

/// How the user has started etcd on a node.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Start {
    Never,
    /// Without libpam-systemd, the process stays in `ssh.service`.
    Shell,
    /// With it, the process is in a scope of `user.slice`.
    Session,
    Tmux,
    Cron,
    RcLocal,
    Supervisor,
    /// Debian's package starts a cluster of one.
    Package,
    /// The same, restarted with settings in `/etc/default/etcd`.
    EditedPackage,
    GuideUnit,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// Each member has a token of its own.
    NoQuorum,
    BehindFirewall,
    Empty,
    OneKey,
}

struct Row {
    /// One for each machine that the wizard gets.
    starts: &'static [Start],
    state: State,
    keeps: bool,
}

pub(crate) fn promise_11_a_cluster_with_a_key_from_a_shell_rc_local_and_a_guide(lab: &Lab) {
    let starts = &[Start::Shell, Start::RcLocal, Start::GuideUnit];
    Row { starts, state: State::OneKey, keeps: false }.run(lab);
}

pub(crate) fn three_tokens_from_tmux_cron_and_supervisor(lab: &Lab) {
    let starts = &[Start::Tmux, Start::Cron, Start::Supervisor];
    Row { starts, state: State::NoQuorum, keeps: false }.run(lab);
}

pub(crate) fn shells_behind_firewalld(lab: &Lab) {
    let starts = &[Start::Session, Start::Shell, Start::Session];
    Row { starts, state: State::BehindFirewall, keeps: false }.run(lab);
}

pub(crate) fn a_guide_that_was_followed_on_one_node(lab: &Lab) {
    let starts = &[Start::GuideUnit, Start::Never, Start::Never];
    Row { starts, state: State::NoQuorum, keeps: false }.run(lab);
}

pub(crate) fn the_empty_package_on_the_only_machine(lab: &Lab) {
    Row { starts: &[Start::Package], state: State::Empty, keeps: false }.run(lab);
}

pub(crate) fn the_package_with_a_key_is_kept(lab: &Lab) {
    Row { starts: &[Start::Package], state: State::OneKey, keeps: true }.run(lab);
}

pub(crate) fn a_guides_cluster_of_another_version_is_kept(lab: &Lab) {
    Row { starts: &[Start::GuideUnit; 3], state: State::OneKey, keeps: true }.run(lab);
}

pub(crate) fn packages_with_edited_settings_are_kept(lab: &Lab) {
    Row { starts: &[Start::EditedPackage; 3], state: State::OneKey, keeps: true }.run(lab);
}

pub(crate) fn an_empty_cluster_from_tmux_on_all_nodes(lab: &Lab) {
    Row { starts: &[Start::Tmux; 3], state: State::Empty, keeps: false }.run(lab);
}

impl Start {
    fn package(self) -> Option<&'static str> {
        match self {
            Self::Tmux => Some("tmux"),
            Self::Cron => Some("cron"),
            Self::Supervisor => Some("supervisor"),
            _ => None,
        }
    }

    /// Starts `etcd`, a command line. Whatever can run more than etcd also gets a `sleep`.
    fn script(self, etcd: &str) -> String {
        let background = "</dev/null >/root/etcd.log 2>&1 &";
        let write = |path: &str, text: String| format!("cat >{path} {}\n", here_doc(&text));
        match self {
            Self::Never => String::new(),
            Self::Shell => format!("nohup {etcd} {background}"),
            Self::Session => format!("systemd-run --scope --slice user {etcd} {background}"),
            Self::Tmux => format!("tmux new -d 'sleep infinity'; tmux new-window -d '{etcd}'"),
            Self::Cron => {
                write("/root/start.sh", format!("{etcd} >/root/etcd.log 2>&1\n"))
                    + "echo '@reboot sh /root/start.sh' | crontab -; systemctl start cron"
            }
            Self::RcLocal => {
                let lines =
                    format!("#!/bin/sh\n{etcd} \\\n  --data-dir /srv/etcd &\nsleep infinity &\n");
                write("/etc/rc.local", lines) + "chmod +x /etc/rc.local; systemctl start rc-local"
            }
            Self::Supervisor => {
                let programs = format!(
                    "[program:shop]\ncommand=sleep infinity\n\
                     [program:etcd]\ncommand={etcd} --data-dir /var/lib/etcd/data\nautorestart=true\n"
                );
                write("/etc/supervisor/conf.d/all.conf", programs) + "systemctl start supervisor"
            }
            Self::Package => {
                "apt-get -qq update; apt-get -qq install etcd-server etcd-client".to_owned()
            }
            Self::EditedPackage => {
                let flags = etcd.split(" --").skip(1).filter_map(|flag| flag.split_once(' '));
                let lines = flags.map(|(flag, value)| format!("{}={value}", variable(flag)));
                format!(
                    "{} </dev/null; systemctl stop etcd; rm -r /var/lib/etcd/default/member\n\
                     {}systemctl start --no-block etcd",
                    Self::Package.script(etcd),
                    write("/etc/default/etcd", lines.collect::<Vec<_>>().join("\n") + "\n"),
                )
            }
            Self::GuideUnit => {
                let unit = format!(
                    "[Service]\nType=notify\nExecStart={etcd} --data-dir /var/lib/etcd\n\
                     Restart=on-failure\n[Install]\nWantedBy=multi-user.target\n"
                );
                write("/etc/systemd/system/etcd.service", unit)
                    + "systemctl enable --now --no-block etcd"
            }
        }
    }
}

impl Row {
    fn nodes(&self, lab: &Lab) -> Vec<(&'static str, Start)> {
        lab.nodes().into_iter().zip(self.starts.iter().copied()).collect()
    }

    fn run(&self, lab: &Lab) {
        self.make_attempt(lab);
        let services = lab.run_on_all(OTHER_SERVICES);
        let databases = "find /root /srv /var/lib -path '*/member/snap/db' -printf '%i\\n'\n";
        let old_databases = lab.run_on_all(databases);

        let home = home(lab);
        let mut session = wizard(home.path());
        self.answer_wizard(lab, &mut session);
        self.read_page(&mut session);
        self.remove_starters(lab, &mut session);
        self.confirm(lab, &mut session);
        session.wait_longer("Your cluster is up.", 18);
        session.press("q");
        assert_eq!(session.wait_for_exit().0, 0);

        assert_eq!(lab.run_on_all(OTHER_SERVICES), services);
        for (node, inodes) in lab.run_on_all(databases) {
            let is_kept = |old: &str| inodes.lines().any(|inode| inode == old);
            assert!(old_databases[node].lines().all(is_kept), "{node} has lost its old data");
        }
        self.assert_survives_reboot(lab);
    }

    fn make_attempt(&self, lab: &Lab) {
        lab.run_on_all("rm -f /root/*.pem\n");
        if self.state == State::BehindFirewall {
            for node in lab.nodes() {
                start_firewalld(lab, node);
            }
        }

        for (node, start) in self.nodes(lab).into_iter().filter(|(_, start)| *start != Start::Never)
        {
            if !matches!(start, Start::Package | Start::EditedPackage) {
                unpack_release(lab, node, PREVIOUS, "/usr/local/bin");
            }
            if let Some(package) = start.package() {
                install_packages_on(lab, node, &[package]);
            }
            lab.run_on(node, &(start.script(&self.command_line(lab, node)) + "\n"));
            await_script(lab, node, "find /root /srv /var/lib -path '*/member/wal/*.wal' | grep .");
        }

        let first = lab.nodes()[0];
        match self.state {
            State::NoQuorum | State::BehindFirewall => {}
            State::Empty => await_script(lab, first, "etcdctl endpoint health"),
            State::OneKey => {
                await_script(
                    lab,
                    first,
                    "etcdctl put kept yes && etcdctl endpoint health --cluster",
                );
            }
        }
    }

    fn command_line(&self, lab: &Lab, node: &str) -> String {
        let url = |node: &str, port: u16| format!("http://{}:{port}", lab.address(node));
        let members: Vec<_> =
            self.nodes(lab).iter().map(|(name, _)| format!("{name}={}", url(name, 2380))).collect();
        format!(
            "/usr/local/bin/etcd --name {node} --initial-cluster {members} \
             --initial-cluster-token {token} --listen-peer-urls {peer} \
             --initial-advertise-peer-urls {peer} --advertise-client-urls {client} \
             --listen-client-urls {client},http://127.0.0.1:2379",
            members = members.join(","),
            token = if self.state == State::NoQuorum { node } else { "first-try" },
            peer = url(node, 2380),
            client = url(node, 2379),
        )
    }

    /// Keeps every default, but takes the release from a folder.
    fn answer_wizard(&self, lab: &Lab, session: &mut Session) {
        let rows: Vec<_> = self
            .nodes(lab)
            .iter()
            .map(|(node, _)| format!("{node} {}\n", lab.address(node)))
            .collect();
        walk_to_etcd_page(session, &rows.concat());
        choose_local_release(session);
        if self.state == State::BehindFirewall {
            continue_to(session, "▸ Clients");
            session.choose(DOWN, "▸ Continue");
        }
        continue_to(session, "Preflight");
    }

    fn read_page(&self, session: &mut Session) {
        session.wait_for("Try again");
        session.wait_for(match self.state {
            State::NoQuorum | State::BehindFirewall => "An earlier attempt on icc-etcd-1",
            State::Empty => "An empty cluster is already on icc-etcd-1",
            State::OneKey => "A cluster with 1 key is already on icc-etcd-1",
        });
        session.wait_for("icc-etcd-1: running as");

        let page = session.text();
        let has_units = self
            .starts
            .iter()
            .all(|start| matches!(start, Start::Package | Start::EditedPackage | Start::GuideUnit));
        assert_eq!(page.contains("Keep it"), has_units, "{page}");
        assert_eq!(page.contains("▸ Start over"), self.state != State::OneKey, "{page}");
        assert_eq!(page.contains("firewalld"), self.state == State::BehindFirewall, "{page}");
    }

    /// Follows the advice of the page's other problems.
    fn remove_starters(&self, lab: &Lab, session: &mut Session) {
        for (node, start) in self.nodes(lab) {
            match start {
                Start::Cron | Start::RcLocal => {}
                Start::Supervisor => {
                    lab.run_on(
                        node,
                        "sed -i '/program:etcd/,$d' /etc/supervisor/conf.d/all.conf\n",
                    );
                }
                _ => continue,
            }

            session.press(RIGHT);
            session.wait_until("a remedy", 1, |screen| advised_command(screen, node).is_some());
            let command = advised_command(&session.text(), node).expect("a command");
            lab.run_on(node, &format!("{command}\n"));
        }
    }

    fn confirm(&self, lab: &Lab, session: &mut Session) {
        session.choose(DOWN, if self.keeps { "▸ Keep it" } else { "▸ Start over" });
        session.press("\r");
        session.wait_for("▸ Run all steps");

        let plan = unwrapped(&session.text());
        for (node, start) in self.nodes(lab).into_iter().filter(|_| !self.keeps) {
            let stopped = match start {
                Start::Never | Start::Supervisor => continue,
                Start::Package | Start::GuideUnit => "etcd.service".to_owned(),
                _ => format!("process {}", lab.run_on(node, "pgrep -x etcd\n")),
            };
            assert!(plan.contains(&format!("{node}: stops {stopped}; renames /")), "{plan}");
        }

        session.press("\r");
        if self.state == State::OneKey {
            session.answer("To confirm, type icc-etcd:", "icc-etcd\r");
        } else {
            session.answer("Change these machines now?", &format!("{DOWN}\r"));
        }
    }

    fn assert_survives_reboot(&self, lab: &Lab) {
        for (node, _) in self.nodes(lab) {
            lab.power_off(node);
        }
        lab.up();

        let get = ". /etc/profile.d/etcdctl.sh; etcdctl get kept --print-value-only\n";
        for (node, _) in self.nodes(lab) {
            await_script(lab, node, get);
            assert_eq!(lab.run_on(node, get), if self.keeps { "yes" } else { "" });
            let main_pid = lab.run_on(node, "systemctl show etcd -p MainPID --value\n");
            assert_eq!(lab.run_on(node, "pgrep -x etcd\n"), main_pid);
        }
    }
}

fn await_script(lab: &Lab, node: &str, script: &str) {
    wait_until(script, || lab.try_run_on(node, &format!("{script}\n")).status.success());
}

/// The screen's text on one line, without the panels' sides.
fn unwrapped(screen: &str) -> String {
    screen.replace(['│', '┃'], " ").split_whitespace().collect::<Vec<_>>().join(" ")
}

fn advised_command(screen: &str, node: &str) -> Option<String> {
    let text = unwrapped(screen);
    let (_, rest) = text.split_once(&format!("run on {node}: "))?;
    Some(rest.split_once(" Changed ")?.0.to_owned())
}
