//! Gives each kind of secret a marker, uses them all, and searches for them everywhere.

mod audit;

use std::fs;

use self::audit::Audit;
use crate::{
    shared::session::Session,
    support::{
        access::shell,
        application::install_packages_on,
        lab::{Lab, wait_until},
        mirror::{CUT, private_mirror},
        releases::{VERSION, releases},
        scenario::{N1, N2, N3, Scenario},
        screen::{DOWN, UP},
        wizard::{self, CERTIFICATES_PAGE, ETCD_PAGE, LOGIN_PAGE, NODES_PAGE, continue_to},
    },
};

/// Every password begins with it. It is short, so that a wrapped line rarely splits it.
const MARKER: &str = "Zq~";
const LOGIN_PASSWORD: &str = "Zq~login";
const PASSPHRASE: &str = "Zq~passphrase";
const ETCD_PASSWORD: &str = "Zq~etcd";
const MIRROR_PASSWORD: &str = "Zq~mirror";
const PROXY_PASSWORD: &str = "Zq~proxy";
const SUDO_PASSWORD: &str = "Zq~sudo";
/// Typed before a one-time code, whose digits alone could occur by chance.
const PIN: &str = "Zq~pin";
const WRONG_PASSWORD: &str = "Zq~wrong";
const AFTER_PASSWORD: &str = "Zq~after";
const STORE_PASSPHRASE: &str = "Zq~store";
/// Begins the secrets in `[etcd.settings]`, which the nodes' settings have to have.
const SETTING_SECRET: &str = "Zq~setting";

pub(crate) fn promise_6_no_secret_reaches_an_output_a_file_or_a_command_line(lab: &Lab) {
    lab.run_on_all(&format!(
        "set -e; rm -f /root/*.pem\n\
         useradd --create-home --groups sudo ops; echo 'ops:{LOGIN_PASSWORD}' | chpasswd\n\
         echo 'PasswordAuthentication yes' >/etc/ssh/sshd_config.d/00-ops.conf\n\
         echo 'Defaults log_input, log_output, !compress_io' >/etc/sudoers.d/audit\n\
         systemctl try-restart ssh\n"
    ));
    let mirror = private_mirror(lab.own_address(), releases(), &format!("jo:{MIRROR_PASSWORD}"));
    let source = format!("http://jo:{MIRROR_PASSWORD}@{mirror}/v{{version}}");
    let mut audit = Audit::start(lab);

    fail_to_download(&mut audit, &source);
    plan_and_export(&mut audit, &source);
    change_secrets(&mut audit);
    sort_a_key_store(&mut audit);
    import_with_passwords(&mut audit);
    audit.run("reset lab.toml --plain --packages --confirm practice", 0);

    leave_a_draft(&mut audit, &source);
    set_up_in_the_wizard(&mut audit, &source);
    export_last_run(&mut audit, "setup");
    use_a_clone(&mut audit, &source);
    diagnose_and_share(&mut audit);
    audit.finish();
}

/// Writes `lab.toml`, whose logins ask nothing.
fn write_file(audit: &Audit<'_>, source: &str) {
    let mut file = Scenario::file_only(audit.lab, 3);
    file.add_line("etcd", &format!("version = \"{VERSION}\"\nsource = \"{source}\""));
    file.add_line("etcd.settings", &format!("discovery-password = '{SETTING_SECRET}-1'"));
    let after = format!("RESTIC_PASSWORD={AFTER_PASSWORD} true");
    file.backup = Some(format!("schedule = 'daily'\nafter = '{after}'"));
    fs::copy(file.save(), audit.home().join("lab.toml")).expect("a copy");
}

fn fail_to_download(audit: &mut Audit<'_>, source: &str) {
    for (old, new, code, error) in [
        (MIRROR_PASSWORD, WRONG_PASSWORD, 3, "401"),
        ("/v{", &format!("/{CUT}v{{"), 3, "checksum"),
        ("@", " #@", 2, "percent-encode"),
        ("@", "\"@", 2, "TOML"),
    ] {
        write_file(audit, &source.replace(old, new));
        for command in ["up lab.toml --plain -v --yes", "up lab.toml --json --yes"] {
            let output = audit.run(command, code);
            assert!(output.contains(error), "{output}");
        }
    }
}

fn plan_and_export(audit: &mut Audit<'_>, source: &str) {
    write_file(audit, source);
    for form in ["-v", "--json", "--as puppet"] {
        assert!(audit.run(&format!("plan lab.toml {form}"), 0).contains("$mirror_login"));
    }
    audit.run("plan lab.toml --live --save", 0);

    let script = audit.run("plan lab.toml --as sh", 0).replace('\r', "");
    fs::write(audit.home().join("setup.sh"), script).expect("a file");
    let session = audit.spawn(&["sh", "setup.sh"]);
    audit.wait(session, 0);
}

/// The old and the new values are compared, and a member that does not start is diagnosed.
fn change_secrets(audit: &mut Audit<'_>) {
    assert!(audit.run("up lab.toml --plain -v --yes", 0).contains("healthy"));
    shell(audit.home(), &format!("sed -i 's/{SETTING_SECRET}-1/{SETTING_SECRET}-2/' lab.toml"));
    for form in ["-v", "--json", "--save"] {
        let plan = audit.run(&format!("plan lab.toml --live {form}"), 0);
        assert!(plan.contains("ETCD_DISCOVERY_PASSWORD=…"), "{plan}");
    }
    audit.run("up lab.toml --json --yes", 0);
    export_last_run(audit, "change");

    audit.lab.run_on_all("[ \"$(stat -c %a /etc/default/etcd)\" = 600 ]\n");

    // Once someone has opened the file to all users, `status` reads the secret too.
    let edit = "sed -i '/^ETCD_DISCOVERY_PASSWORD=/s/-2/-3/' /etc/default/etcd";
    audit.lab.run_on(N2, &format!("{edit}; chmod 644 /etc/default/etcd\n"));
    for command in ["status lab.toml -v", "status lab.toml --json", "check lab.toml --plain -v"] {
        let session = audit.quorate(command);
        assert!(audit.finish_session(session).1.contains("discovery-p"), "{command}");
    }

    let drop_in = "/etc/systemd/system/etcd.service.d/fail.conf";
    let write = format!(
        "mkdir -p $(dirname {drop_in}); printf '[Service]\\nExecStartPre=/bin/false' >{drop_in}"
    );
    audit.lab.run_on(N2, &format!("{write}; systemctl daemon-reload; ! systemctl restart etcd\n"));
    let session = audit.quorate("check lab.toml --plain -v");
    assert!(audit.finish_session(session).1.contains("fail.conf"));
    audit.lab.run_on(N2, &format!("rm {drop_in}; systemctl daemon-reload\n"));
    audit.run("up lab.toml --plain -v --yes", 0);

    // etcd refuses a proxy together with a password.
    let proxy = format!("discovery-proxy = \"http://jo:{SETTING_SECRET}@127.0.0.1:9\"");
    shell(audit.home(), &format!("sed -i 's|^discovery-password.*|{proxy}|' lab.toml"));
    for form in ["-v", "--as sh"] {
        assert!(audit.run(&format!("plan lab.toml {form}"), 0).contains("ETCD_DISCOVERY_PROXY"));
    }
    audit.run("up lab.toml --plain -v --yes", 0);
}

fn export_last_run(audit: &mut Audit<'_>, name: &str) {
    for format in ["md", "cast", "html", "svg"] {
        audit.run(&format!("export last {name}.{format}"), 0);
    }
    audit.run("report last --commands", 0);
}

fn sort_a_key_store(audit: &mut Audit<'_>) {
    let folder = audit.lab.dir().display();
    shell(
        audit.home(),
        &format!(
            "openssl pkcs12 -export -in {folder}/kubernetes.pem -inkey {folder}/kubernetes-key.pem \
             -certfile {folder}/ca.pem -passout 'pass:{STORE_PASSPHRASE}' -out store.p12"
        ),
    );
    let answers = [("store.p12", WRONG_PASSWORD), ("store.p12", STORE_PASSPHRASE)];
    audit.answer("certs sort store.p12 lab.toml --into sorted", &answers, 0);
}

/// A clone has no login. It is told where to put one, and git then ignores that file too.
fn use_a_clone(audit: &mut Audit<'_>, source: &str) {
    let lab = audit.lab;
    let identity = lab.dir().join("id_ed25519");
    shell(
        audit.home(),
        &format!(
            "mkdir clone; cd icc-etcd; git init -q; git add -A; git checkout-index -a --prefix=../clone/\n\
             rm -rf .git; cp *-key.pem ../clone; cd ../clone; test ! -e mirror-login\n\
             sed -i 's/{VERSION}/3.6.17/; /^\\(ssh_\\)\\?user = /d; s|^.ssh.$|&\\nuser = \"root\"\\nidentity = \"{}\"|' cluster.toml",
            identity.display()
        ),
    );
    let output = audit.run("plan clone/ --live", 3);
    assert!(output.contains("into the file mirror-login"), "{output}");

    let (server, _) = source.split_once("/v{").expect("a path");
    fs::write(audit.home().join("clone/mirror-login"), server).expect("a file");
    let session = audit.quorate("plan clone/ --live");
    assert!(!audit.finish_session(session).1.contains("is denied"));
}

fn import_with_passwords(audit: &mut Audit<'_>) {
    let lab = audit.lab;
    lab.run_on(
        N1,
        &format!(
            "set -e; echo '{ETCD_PASSWORD}' | etcdctl user add root --interactive=false\n\
             etcdctl user grant-role root root; etcdctl auth enable\n"
        ),
    );
    fs::copy(lab.dir().join("id_ed25519"), audit.home().join("ssh-key.pem")).expect("a copy");
    shell(audit.home(), &format!("ssh-keygen -q -p -P '' -N '{PASSPHRASE}' -f ssh-key.pem"));

    let host = lab.address(N1);
    let import = format!("import root@{host} --identity ssh-key.pem --into imported --copy-keys");
    audit.etcd_password = Some(ETCD_PASSWORD);
    audit.answer(&import, &[("Passphrase", WRONG_PASSWORD), ("Passphrase", PASSPHRASE)], 0);
    audit.answer("backup imported/", &[("Passphrase", PASSPHRASE)], 0);

    audit.etcd_password = Some(WRONG_PASSWORD);
    let output = audit.run("backup lab.toml --json", 3);
    assert!(output.contains("ETCDCTL_USER"), "{output}");
    audit.etcd_password = None;
    lab.run_on(N1, &format!("ETCDCTL_USER='root:{ETCD_PASSWORD}' etcdctl auth disable\n"));
}

fn walk_to_etcd_page(audit: &Audit<'_>, source: &str) -> Session {
    let lab = audit.lab;
    let mut session = audit.quorate("");
    session.answer("Set up your own servers", "own");
    session.wait_for("▸ Set up your own servers");
    continue_to(&mut session, NODES_PAGE);
    let rows = lab.nodes().into_iter().map(|node| format!("{node} ops@{}\r", lab.address(node)));
    session.paste(&rows.collect::<String>());

    continue_to(&mut session, LOGIN_PAGE);
    session.answer("▸ Password", WRONG_PASSWORD);
    continue_to(&mut session, "refused");
    session.press(LOGIN_PASSWORD);
    continue_to(&mut session, CERTIFICATES_PAGE);

    session.wait_for("This folder has some");
    session.choose(UP, "▸ Create a new CA");
    continue_to(&mut session, ETCD_PAGE);
    wizard::change_settings(&mut session, &[("Release from", source)]);
    session.wait_for("…@");
    session
}

fn leave_a_draft(audit: &mut Audit<'_>, source: &str) {
    let mut session = walk_to_etcd_page(audit, source);
    session.press("q");
    audit.wait(session, 0);

    // Elsewhere, it is still searched, but the next wizard does not offer it.
    let draft = audit.home().join("draft.json");
    fs::rename(audit.home().join("state/wizard.json"), &draft).expect("a draft");
    assert!(fs::read_to_string(draft).expect("a text").contains("/v{version}"));
}

fn set_up_in_the_wizard(audit: &mut Audit<'_>, source: &str) {
    let mut session = walk_to_etcd_page(audit, source);
    continue_to(&mut session, "▸ Run all steps");
    continue_to(&mut session, "Change them");
    session.pick(DOWN, "Change them");
    session.wait_longer("Your cluster is up.", 12);
    session.press("q");
    audit.wait(session, 0);
}

fn diagnose_and_share(audit: &mut Audit<'_>) {
    let drop_in = "/etc/systemd/system/etcd.service.d/proxy.conf";
    audit.lab.run_on(
        N1,
        &format!(
            "set -e; mkdir -p $(dirname {drop_in}); cat >{drop_in} <<END\n[Service]\n\
             Environment=https_proxy=http://jo:{PROXY_PASSWORD}@127.0.0.1:9\n\
             ExecStartPre=/bin/false\nEND\n\
             systemctl daemon-reload; ! systemctl restart etcd\n"
        ),
    );
    let code = require_code_and_sudo_password(audit.lab);
    let answers = [
        ("Password for ops", LOGIN_PASSWORD),
        ("One-time password", code.as_str()),
        ("sudo password", WRONG_PASSWORD),
        ("sudo password", SUDO_PASSWORD),
    ];
    let output = audit.answer("check icc-etcd/ --plain -v", &answers, 1);
    assert!(output.contains("proxy.conf"), "{output}");
    audit.lab.run_on(N1, &format!("rm {drop_in} /etc/oath\n"));
}

/// Returns the first code (RFC 4226, appendix D). Only one node asks, so the prompts have an order.
fn require_code_and_sudo_password(lab: &Lab) -> String {
    // After a refused sudo password, a node that is slower than the first would ask for its own.
    for node in [N2, N3] {
        lab.run_on(node, "echo 'ops ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/ops\n");
    }

    install_packages_on(lab, N1, &["libpam-oath"]);
    lab.run_on(
        N1,
        &format!(
            "set -e; echo 'root:{SUDO_PASSWORD}' | chpasswd; echo 'Defaults rootpw' >>/etc/sudoers\n\
             echo 'HOTP ops {PIN} 3132333435363738393031323334353637383930' >/etc/oath\n\
             echo 'auth required pam_oath.so usersfile=/etc/oath digits=6' >>/etc/pam.d/sshd\n\
             echo 'KbdInteractiveAuthentication yes' >>/etc/ssh/sshd_config.d/00-ops.conf\n\
             systemctl reload ssh\n"
        ),
    );
    wait_until("sshd is back", || lab.try_run_on(N1, "true\n").status.success());
    format!("{PIN}755224")
}
