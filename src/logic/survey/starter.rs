//! Whatever starts an etcd on a node, other than `etcd.service`.

/// Defines the shell functions whose names begin with `find_`.
pub(super) const FUNCTIONS: &str = include_str!("starter.sh");

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Starter {
    /// A command in a crontab or in rc.local, with the numbers of its lines.
    Command { path: String, first: u32, last: u32 },
    /// A program in supervisor's configuration.
    Supervisor { path: String, line: u32 },
    /// A systemd service, by its name.
    Unit(String),
    /// A unit that starts etcd's own, or stops with it.
    Dependent { unit: String, etcd_unit: String },
    /// The manifest of a pod that the kubelet starts by itself.
    StaticPod(String),
    /// A shell that starts etcd again whenever it ends, by its process ID.
    Loop(u32),
}

impl Starter {
    /// Parses the fields of a `starter` line.
    pub(super) fn parse(fields: &[&str]) -> Option<Self> {
        Some(match *fields {
            ["unit", unit] => Self::Unit(unit.to_owned()),
            ["supervisor", line, _, path] => {
                Self::Supervisor { path: path.to_owned(), line: line.parse().ok()? }
            }
            ["line", first, last, path] => Self::Command {
                path: path.to_owned(),
                first: first.parse().ok()?,
                last: last.parse().ok()?,
            },
            ["dependent", unit, etcd_unit] => {
                Self::Dependent { unit: unit.to_owned(), etcd_unit: etcd_unit.to_owned() }
            }
            ["pod", path] => Self::StaticPod(path.to_owned()),
            ["loop", pid] => Self::Loop(pid.parse().ok()?),
            _ => return None,
        })
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::logic::script::node_shell;

    fn starters(file: &str, content: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        let write = |name: &str, text: &str| fs::write(dir.path().join(name), text).unwrap();
        write("start.sh", "cd /srv\nnohup ./etcd \\\n  --name a &\n");
        write("backup.sh", "# etcd --name a\nNAME=etcd\ntar czf /a.tgz /var/lib/etcd\n");
        write(file, &content.replace("DIR", dir.path().to_str().unwrap()));

        let script = format!("{FUNCTIONS}find_starters missing ./{file}");
        let output = node_shell().args(["-c", &script]).current_dir(&dir).output().unwrap();
        String::from_utf8(output.stdout).unwrap()
    }

    #[test]
    fn finds_the_lines_that_start_etcd() {
        for (file, content, expected) in [
            ("cron", "@reboot root /usr/local/bin/etcd", "line 1 1"),
            ("cron", "* * * * * pgrep -x etcd || etcd >/dev/null", "line 1 1"),
            ("cron", "@reboot tmux new -d 'etcd --config-file /a'", "line 1 1"),
            ("cron", "@reboot ionice -c2 /opt/kv/etcd-3.5 --config-file /a", "line 1 1"),
            ("cron", "@reboot ETCD=/opt/etcd; nice \"$ETCD\" --listen-peer-urls a", "line 1 1"),
            ("cron", "\n@reboot sh DIR/start.sh;", "line 2 2"),
            ("cron", "#!/bin/sh\netcd \\\n  --name a &\nexit 0", "line 2 3"),
            ("supervisor.conf", "[program:etcd]\ncommand=DIR/start.sh", "supervisor 2 2"),
        ] {
            assert_eq!(
                starters(file, content),
                format!("starter {expected} ./{file}\n"),
                "{content}"
            );
        }
    }

    #[test]
    fn a_line_that_only_mentions_etcd_starts_none() {
        for line in [
            "#@reboot etcd --name a",
            "@daily etcdctl snapshot save /backup/etcd",
            "@daily etcdutl snapshot restore a --data-dir /var/lib/etcd --name a",
            "@reboot systemctl restart etcd",
            "@reboot etcd /usr/bin/true",
            "@daily journalctl -u etcd --since today",
            "@daily DIR/backup.sh",
        ] {
            assert_eq!(starters("cron", line), "", "{line}");
        }
    }

    /// The report on an enabled, stopped unit for which systemd shows this command.
    fn units(file: &str, content: &str, command: &str) -> String {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join(file), content).unwrap();
        let systemctl = r#"systemctl() { case $1 in
            show) echo "ExecStart={ path=${COMMAND%% *} ; argv[]=$COMMAND ; ignore_errors=no } MainPID=0" ;;
            is-enabled) echo enabled ;;
        esac; }"#;

        let script = format!("{systemctl}\n{FUNCTIONS}find_units missing ./{file}");
        let mut shell = node_shell();
        let output = shell.args(["-c", &script]).env("COMMAND", command).current_dir(&dir).output();
        String::from_utf8(output.unwrap().stdout).unwrap()
    }

    #[test]
    fn systemd_decides_whether_a_unit_starts_etcd() {
        for content in [
            "[Service]\nExecStart=/opt/etcd $FLAGS",
            "[Service]\n\tExecStart = /opt/etcd $FLAGS",
            "[Service]\nExecStart=\\\n# A comment.\n  /opt/etcd $FLAGS",
            "[Service]\nExecStart=/usr/bin/env \\\n  GOGC=50 /opt/etcd $FLAGS",
        ] {
            let report = units("store.service", content, "/opt/etcd $FLAGS");
            assert_eq!(
                report, "starter unit store.service\nother-unit store.service\n",
                "{content}"
            );
            assert_eq!(units("store.service", content, "/no/other"), "", "{content}");
        }

        let report = units("etcd.service", "ExecStart=/usr/bin/etcd", "/usr/bin/etcd");
        assert_eq!(report, "other-unit etcd.service\n");
    }

    #[test]
    fn a_folder_named_etcd_is_not_its_program() {
        let report = |command: &str| units("job.service", &format!("ExecStart={command}"), command);
        for command in ["/bin/tar czf /a.tgz /var/lib/etcd", "/bin/tar --directory=/etc/etcd -c ."]
        {
            assert_eq!(report(command), "", "{command}");
        }
        for command in ["/no/wrapper /no/bin/etcd serve", "/no/docker run quay.io/coreos/etcd:v3.5"]
        {
            assert_eq!(report(command), "other-unit job.service\n", "{command}");
        }
    }

    #[test]
    fn only_a_pod_whose_program_is_etcd_starts_one() {
        let is_named = |manifest: &str| {
            let dir = tempfile::tempdir().unwrap();
            fs::write(dir.path().join("pod.yaml"), manifest).unwrap();
            let script = format!("{FUNCTIONS}find_static_pods missing *.yaml");
            let output = node_shell().args(["-c", &script]).current_dir(&dir).output().unwrap();
            assert_eq!(String::from_utf8_lossy(&output.stderr), "");
            output.stdout == b"starter pod pod.yaml\n"
        };
        for manifest in [
            "  - command:\n    - etcd\n    - --name=a",
            "  - command:\r\n    # The store.\r\n    - /opt/etcd/etcd # 3.5\r\n",
            "  - command: [etcd]",
            "    command: [\"/usr/local/bin/etcd\", \"--name=a\"]",
            "  - command: [nice, 'etcd', '--data-dir=/srv']",
            "  - command: [/bin/sh, -c]\n    args:\n    - |\n      etcd $FLAGS",
            "  - command:\n    - sh\n    - -ec\n    - . /etc/env; exec /usr/bin/etcd-3.5.1 $FLAGS",
            r#"{"spec":{"containers":[{"name":"a","command":["etcd"]}]}}"#,
            "  - image: registry.k8s.io/etcd:3.5.21-0\n    args: [--name=a]",
            "  - image: \"registry.example:5000/coreos/etcd@sha256:00\"",
        ] {
            assert!(is_named(manifest), "{manifest}");
        }

        let api_server = "spec:\n  containers:\n  - command:\n    - kube-apiserver\n    \
            - --etcd-servers=https://etcd:2379\n    - --etcd-prefix=/etcd\n    \
            - --advertise-address=192.0.2.1\n    - --etcd-cafile=/etc/etcd/ca.crt\n    \
            image: registry.k8s.io/kube-apiserver:v1.33.0\n    volumeMounts:\n    \
            - mountPath: /etc/etcd\n      name: etcd\n  hostAliases:\n  - hostnames:\n    - etcd\n";
        for manifest in [
            api_server,
            "  - command: [kube-apiserver, --storage-backend, etcd3, --advertise-address, a]",
            "  - command: [etcdctl, defrag]\n    image: registry.k8s.io/etcd:3.5.21-0",
            "  - image: example.org/etcd-backup:1\n    name: etcd",
            "  # - command: [etcd]",
        ] {
            assert!(!is_named(manifest), "{manifest}");
        }
    }

    #[test]
    fn of_the_files_that_a_unit_names_only_scripts_are_read() {
        let dir = tempfile::tempdir().unwrap();
        for (unit, file) in [("store.service", "start.sh"), ("shipper.service", "huge.log")] {
            let path = dir.path().join(file);
            fs::write(&path, "etcd --name a\n").unwrap();
            let command = format!("ExecStart=/bin/false {}\n", path.display());
            fs::write(dir.path().join(unit), command).unwrap();
        }

        let script = format!("{FUNCTIONS}candidate_units *.service");
        let output = node_shell().args(["-c", &script]).current_dir(&dir).output().unwrap();
        assert_eq!(String::from_utf8(output.stdout).unwrap(), "store.service\n");
    }
}
