//! A machine's disk: a writable overlay on the shared image, with the machine's identity files.

use std::{fs, net::Ipv4Addr, os::unix::fs::DirBuilderExt, path::Path};

use super::{
    super::{
        command,
        error::{Error, PathContext},
        keys, mounts,
        mounts::Mount,
    },
    Machine,
};
use crate::{
    cluster::{MemberName, Secret},
    runtime::practice::lab_dir::{remove, write_atomic},
};

/// The hosts and credentials that are written to every new disk.
#[derive(Clone)]
pub(in super::super) struct MachineConfig {
    /// All machines, for /etc/hosts.
    pub(in super::super) hosts: Vec<(MemberName, Ipv4Addr)>,
    /// The user's public key, as an `authorized_keys` line.
    pub(in super::super) authorized_key: String,
    /// The TLS files for root's home directory, where the lab's previous chapter leaves them. A
    /// user who does the step by hand copies them from there.
    pub(in super::super) tls: Vec<(&'static str, Secret)>,
}

/// Mounts the disk unless it is mounted. Deletes a partly prepared disk first.
pub(super) fn mount(machine: &Machine) -> Result<(), Error> {
    let root = machine.root();
    if mounts::is_mount_point(&root) {
        return Ok(());
    }
    if !is_prepared(machine) {
        machine.delete_disk()?;
    }

    // The mode of the upper directory becomes the mode of the machine's `/`.
    let [upper, work] = ["upper", "work"].map(|name| machine.dir.join(name));
    fs::create_dir_all(&machine.dir).with_path(&machine.dir)?;
    for dir in [&upper, &work, &root] {
        if !dir.exists() {
            fs::DirBuilder::new().mode(0o755).create(dir).with_path(dir)?;
        }
    }

    // Only the real root can write the `trusted.` attributes that overlayfs uses by default.
    let options = format!(
        "{}lowerdir={},upperdir={},workdir={}",
        if machine.rootless { "userxattr," } else { "" },
        machine.image.display(),
        upper.display(),
        work.display()
    );
    let args = ["-t", "overlay", "overlay", "-o", &options];
    command::run("mount", &[&args.map(AsRef::as_ref), &[root.as_os_str()][..]].concat()).map(drop)
}

/// Unmounts the machine's disk. Refuses any other mount.
pub(super) fn unmount(mount: &Mount, machine: &Path) -> Result<(), Error> {
    if !mount.upper.as_ref().is_some_and(|upper| upper.starts_with(machine)) {
        return Err(Error::Mounted(mount.point.clone()));
    }
    let point = mount.point.as_os_str();
    // If the mount is busy, detach it lazily. The kernel frees it once it is no longer in use.
    command::run("umount", &[point])
        .or_else(|_| command::run("umount", &["-l".as_ref(), point]))
        .map(drop)
}

fn is_prepared(machine: &Machine) -> bool {
    machine.host_key().exists()
}

/// Writes the machine's identity files. Runs only once, because the user may edit them later.
pub(super) fn prepare(machine: &Machine, config: &MachineConfig) -> Result<(), Error> {
    if is_prepared(machine) {
        return Ok(());
    }
    let root = machine.root();

    write_file(&root, "etc/hostname", &format!("{}\n", machine.name), 0o644)?;
    write_file(&root, "etc/hosts", &hosts_file(config), 0o644)?;
    write_file(&root, "etc/machine-id", &format!("{}\n", keys::machine_id()?), 0o444)?;

    let ssh = root.join("root/.ssh");
    if !ssh.exists() {
        fs::DirBuilder::new().mode(0o700).create(&ssh).with_path(&ssh)?;
    }
    write_file(&root, "root/.ssh/authorized_keys", &config.authorized_key, 0o600)?;
    for (name, content) in &config.tls {
        let mode = if name.ends_with("-key.pem") { 0o600 } else { 0o644 };
        write_atomic(&root.join("root").join(name), content.reveal(), mode)?;
    }

    install_address_unit(machine)?;

    let key = keys::generate_key_pair(machine.name.as_str())?;
    write_atomic(&root.join("etc/ssh/ssh_host_ed25519_key"), key.private.reveal(), 0o600)?;
    write_file(&root, "etc/ssh/ssh_host_ed25519_key.pub", &key.public, 0o644)?;
    // Written last: this file marks the disk as prepared.
    write_atomic(&machine.host_key(), key.public.as_bytes(), 0o644)
}

/// Writes and enables the unit that gives the machine its address.
fn install_address_unit(machine: &Machine) -> Result<(), Error> {
    let root = machine.root();
    let unit = address_unit(machine.address);
    write_file(&root, "etc/systemd/system/practice-address.service", &unit, 0o644)?;

    let wants = root.join("etc/systemd/system/multi-user.target.wants");
    fs::create_dir_all(&wants).with_path(&wants)?;
    let link = wants.join("practice-address.service");
    remove(&link)?;
    std::os::unix::fs::symlink("../practice-address.service", &link).with_path(&link)
}

/// Writes a file below `root`, and creates its directory.
fn write_file(root: &Path, name: &str, content: &str, mode: u32) -> Result<(), Error> {
    let path = root.join(name);
    if let Some(dir) = path.parent() {
        fs::create_dir_all(dir).with_path(dir)?;
    }
    write_atomic(&path, content.as_bytes(), mode)
}

fn hosts_file(config: &MachineConfig) -> String {
    let members = config.hosts.iter().map(|(name, address)| format!("{address} {name}\n"));
    let local = "127.0.0.1 localhost\n::1 localhost ip6-localhost ip6-loopback\n";
    std::iter::once(local.to_owned()).chain(members).collect()
}

/// Returns a unit that sets the address with `ip`. networkd would wait for a nonexistent router.
fn address_unit(address: Ipv4Addr) -> String {
    format!(
        "[Unit]\n\
         Description=The address of this practice machine\n\
         DefaultDependencies=no\n\
         Before=network.target ssh.service\n\
         \n\
         [Service]\n\
         Type=oneshot\n\
         RemainAfterExit=yes\n\
         ExecStart=/bin/ip address replace {address}/24 dev host0\n\
         ExecStart=/bin/ip link set host0 up\n\
         \n\
         [Install]\n\
         WantedBy=multi-user.target\n"
    )
}
