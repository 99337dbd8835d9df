//! Clusters that someone else has built, a client that writes to them, and their imported folders.

use std::{
    fs,
    panic::{self, AssertUnwindSafe},
    path::PathBuf,
    process::Command,
    thread,
    time::Instant,
};

use quorate::pki::{Authority, Subject};
use tempfile::TempDir;

use super::{
    import::import_arguments,
    lab::{Lab, wait_until},
    releases::{PREVIOUS, archive},
    run::RunOutput,
    scenario::{N1, advised_options},
};

/// Has characters that a shell would expand.
pub(crate) const PASSWORD: &str = "Etcd.Root$1!x";
/// etcdctl's flags for a client with its own certificate.
pub(crate) const AS_CLIENT: &str =
    "--cacert /srv/dist/ca.crt --cert /srv/dist/client.crt --key /srv/dist/client.key";

/// The same with the files that quorate has put on the node.
pub(crate) const AS_MEMBER: &str =
    "--cacert /etc/etcd/ca.pem --cert /etc/etcd/kubernetes.pem --key /etc/etcd/kubernetes-key.pem";

pub(crate) struct Foreign<'a> {
    pub(crate) lab: &'a Lab,
    /// The variables that quorate runs with.
    pub(crate) env: Vec<(&'static str, String)>,
    parent: TempDir,
}

impl<'a> Foreign<'a> {
    /// Runs a script from `import/layouts` on all machines. `variables` are assignments for it.
    pub(crate) fn start(lab: &'a Lab, version: &str, variables: &str, layout: &str) -> Self {
        let this = Self { lab, env: Vec::new(), parent: tempfile::tempdir().expect("a directory") };
        let addresses: Vec<_> = lab.nodes().into_iter().map(|node| lab.address(node)).collect();
        let shared =
            this.pair("shared", "etcd", &addresses, 0) + &this.pair("client", "admin", &[], 0);
        let ca = fs::read_to_string(lab.dir().join("ca.pem")).expect("the CA");
        let (common, list) = (include_str!("../import/layouts/common.sh"), addresses.join(" "));
        thread::scope(|scope| {
            for (node, n) in lab.nodes().into_iter().zip(1..) {
                let ip = lab.address(node);
                let files = format!(
                    "printf %s '{ca}' >/srv/dist/ca.crt\n{shared}{}{}",
                    this.pair("node", node, std::slice::from_ref(&ip), 0),
                    this.server_only_pair(&ip)
                );
                let script = format!(
                    "{files}n={n} ip={ip} addresses='{list}' version={version} password='{PASSWORD}' \
                     {variables}\n{common}{layout}"
                );
                scope.spawn(move || {
                    unpack_release(lab, node, version, "/srv/dist");
                    lab.run_on(node, &script);
                });
            }
        });
        this
    }

    /// A cluster without TLS under a writing client, and etcdctl's flags for it.
    pub(crate) fn without_tls(lab: &'a Lab) -> (Self, String) {
        let layout = include_str!("../import/layouts/autobase.sh");
        let cluster = Self::start(lab, PREVIOUS, "scheme=http", layout);
        let flags = cluster.endpoints("http", 2379);
        cluster.start_writing(&flags);
        (cluster, flags)
    }

    /// Asserts that the members serve every write with quorate's files, and that `up` changes nothing.
    #[track_caller]
    pub(crate) fn assert_is_managed(&self, login: &str) {
        let endpoints = self.endpoints("https", 2379);
        self.assert_no_write_is_lost(&format!("{endpoints} {AS_MEMBER} {login}"));
        self.quorate(&["up", "prod", "--plain", "--yes"])
            .assert_exit(0)
            .assert_prints("No changes");
    }

    /// A script that writes `/srv/dist/FILE.crt` and `.key`. The pair was issued `age_days` ago, for a year.
    pub(crate) fn pair(
        &self,
        file: &str,
        name: &str,
        addresses: &[String],
        age_days: i64,
    ) -> String {
        let now = jiff::Timestamp::now().as_second();
        let ca = Authority::read(&self.lab.dir().join("ca.pem"), now).expect("the CA");
        let ips = addresses.iter().map(String::as_str).chain(["127.0.0.1"]);
        let ips = ips.map(|ip| ip.parse().expect("an address")).collect();
        let subject =
            Subject { common_name: name.to_owned(), dns: vec!["localhost".to_owned()], ips };
        let pair = ca.issue(&subject, now - age_days * 86_400, 365).expect("a certificate");
        let [cert, key] = [&pair.cert_pem, pair.key_pem.reveal()].map(String::from_utf8_lossy);
        write_pair(file, &cert, &key)
    }

    /// A pair that lacks the usage clientAuth.
    fn server_only_pair(&self, ip: &str) -> String {
        let output = Command::new("openssl")
            .args([
                "req",
                "-x509",
                "-newkey",
                "ec",
                "-pkeyopt",
                "ec_paramgen_curve:P-256",
                "-nodes",
            ])
            .args(["-keyout", "-", "-subj", "/CN=server", "-CA", "ca.pem", "-CAkey", "ca-key.pem"])
            .args([
                "-config",
                "/dev/null",
                "-days",
                "365",
                "-addext",
                "extendedKeyUsage=serverAuth",
            ])
            .args(["-addext", &format!("subjectAltName=IP:{ip},IP:127.0.0.1")])
            .current_dir(self.lab.dir())
            .output()
            .expect("openssl");
        let text = String::from_utf8_lossy(&output.stdout);
        let (key, cert) = text.split_at(text.find("-----BEGIN CERT").expect("a certificate"));
        write_pair("server-only", cert, key)
    }

    pub(crate) fn dir(&self) -> PathBuf {
        self.parent.path().join("prod")
    }

    /// The client URLs of all members.
    pub(crate) fn endpoints(&self, scheme: &str, port: u16) -> String {
        let url = |node| format!("{scheme}://{}:{port}", self.lab.address(node));
        format!(
            "--endpoints {}",
            self.lab.nodes().into_iter().map(url).collect::<Vec<_>>().join(",")
        )
    }

    /// Runs the layout's own etcdctl on the first machine.
    pub(crate) fn etcdctl(&self, arguments: &str) -> String {
        self.lab.run_on(N1, &format!("/srv/dist/etcdctl {arguments}\n"))
    }

    /// Prints etcdctl's last answer and the members' journals if the cluster does not become healthy.
    pub(crate) fn await_health(&self, flags: &str) {
        let script = format!("/srv/dist/etcdctl {flags} endpoint health\n");
        let probe = || self.lab.try_run_on(N1, &script);
        let wait = || wait_until("all members serve", || probe().status.success());
        if let Err(failure) = panic::catch_unwind(AssertUnwindSafe(wait)) {
            println!("{}", String::from_utf8_lossy(&probe().stderr));
            for (node, journal) in self.lab.run_on_all("journalctl -q -n 60 -u '*etcd*'\n") {
                println!("{node}:\n{journal}");
            }
            panic::resume_unwind(failure);
        }
    }

    /// Starts a client that writes until [`Self::assert_no_write_is_lost`].
    pub(crate) fn start_writing(&self, flags: &str) {
        self.await_health(flags);
        let put = format!("/srv/dist/etcdctl {flags} --command-timeout 2s put written/$n v");
        self.lab.run_on(N1, &format!(
            "(n=0; until [ -e /srv/stop ]; do n=$((n + 1)); {put} && echo written/$n >>/srv/acknowledged; \
             sleep 0.2; done) </dev/null >/dev/null 2>&1 &\n"
        ));
        self.await_writes();
    }

    pub(crate) fn await_writes(&self) {
        let count =
            || self.lab.run_on(N1, "cat /srv/acknowledged 2>/dev/null || :\n").lines().count();
        let before = count();
        wait_until("the client writes", || count() > before + 2);
    }

    #[track_caller]
    pub(crate) fn assert_no_write_is_lost(&self, flags: &str) {
        let acknowledged = self.lab.run_on(N1, "touch /srv/stop; cat /srv/acknowledged\n");
        let keys = self.etcdctl(&format!("{flags} get written/ --prefix --keys-only"));
        let lost: Vec<_> =
            acknowledged.lines().filter(|key| keys.lines().all(|kept| kept != *key)).collect();
        assert!(lost.is_empty(), "lost writes: {lost:?}");
    }

    pub(crate) fn command(&self, args: &[&str]) -> Command {
        let mut command = self.lab.program(args);
        command.envs(self.env.clone());
        command
    }

    /// Runs quorate. No run may show the password.
    pub(crate) fn quorate(&self, args: &[&str]) -> RunOutput {
        let started_at = Instant::now();
        let output = self.command(args).output().expect("quorate starts");
        let run = RunOutput::new(&output, started_at.elapsed());
        assert!(!run.output().contains(PASSWORD), "{}", run.output());
        run
    }

    pub(crate) fn import(&self) -> RunOutput {
        let arguments = import_arguments(self.lab, &self.dir());
        self.quorate(
            &arguments.iter().map(String::as_str).chain(["--copy-keys"]).collect::<Vec<_>>(),
        )
    }

    /// Asserts that everything works which needs no takeover.
    #[track_caller]
    pub(crate) fn assert_opens(&self) {
        self.import().assert_exit(0).assert_prints("`status`, the cluster page and `backup` work");
        self.quorate(&["status", "prod"]).assert_exit(0).assert_prints("✓ prod");
        self.quorate(&["backup", "prod", "--rehearse"])
            .assert_exit(0)
            .assert_prints("The backup restores");
        let check = self.quorate(&["check", "prod", "--plain"]);
        check.assert_exit(4);
        for wrong in ["is down", "overrides", "deleted", "No such file"] {
            assert!(!check.output().contains(wrong), "{wrong}: {}", check.output());
        }
    }

    /// Takes the cluster over with the one command that `up` advises.
    #[track_caller]
    pub(crate) fn take_over(&self) -> RunOutput {
        let up = ["up", "prod", "--plain", "--yes"];
        let before = self.pids();
        let refusal = self.quorate(&up);
        refusal.assert_exit(3);
        assert_eq!(refusal.output().matches("quorate up ").count(), 1, "{}", refusal.output());
        assert_eq!(self.pids(), before);
        let options = advised_options(&refusal).concat();
        let run = self
            .quorate(&[&up[..], &options.iter().map(String::as_str).collect::<Vec<_>>()].concat());
        run.assert_exit(0);
        let after = self.pids();
        self.quorate(&up).assert_exit(0);
        assert_eq!(self.pids(), after, "the second run restarts a member");
        run
    }

    pub(crate) fn pids(&self) -> Vec<String> {
        self.lab.run_on_all("pgrep -x etcd || :\n").into_values().collect()
    }

    /// Asserts that each script succeeds on every machine.
    #[track_caller]
    pub(crate) fn assert_ways_in(&self, scripts: &[String]) {
        for script in scripts {
            self.lab.run_on_all(&format!("ip=$(hostname -I | cut -d ' ' -f 1)\n{script}\n"));
        }
    }

    /// Asserts that no file of quorate on this computer has the password.
    pub(crate) fn assert_password_is_not_stored(&self) {
        let mut grep = Command::new("grep");
        let found = grep.args(["-rlF", PASSWORD]).args([self.lab.state(), &self.dir()]).output();
        assert_eq!(String::from_utf8_lossy(&found.expect("grep").stdout), "");
    }
}

/// A script that succeeds if a plain HTTP request gets the status 200.
pub(crate) fn http_get(host: &str, port: u16, path: &str) -> String {
    format!(
        r#"bash -c "exec 3<>/dev/tcp/{host}/{port}; printf 'GET {path} HTTP/1.0\r\n\r\n' >&3; head -n 1 <&3" | grep -q ' 200 '"#
    )
}

fn write_pair(file: &str, cert: &str, key: &str) -> String {
    format!("printf %s '{cert}' >/srv/dist/{file}.crt; printf %s '{key}' >/srv/dist/{file}.key\n")
}

/// Unpacks the programs of a release into `dir` on the node.
pub(crate) fn unpack_release(lab: &Lab, node: &str, version: &str, dir: &str) {
    let archive = fs::File::open(archive(version)).expect("an archive");
    let unpack = format!(
        "mkdir -p {dir} && tar -xzC {dir} --strip-components=1 --wildcards '*/etcd' '*/etcd??l'"
    );
    assert!(lab.ssh(node).arg(unpack).stdin(archive).status().expect("ssh").success());
}
