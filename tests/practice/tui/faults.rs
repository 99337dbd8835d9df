//! Faults injected for practice. Each must be detected, explained and repairable.

use std::fs;

use quorate::{cluster::file, pki::expired_certificate, steps::training::faults::InjectedFault};

use crate::practice::support::lab::{Lab, wait_until};

pub(crate) fn every_mishap_shows_and_can_be_repaired(lab: &Lab) {
    let text = fs::read_to_string(lab.file()).expect("the cluster file");
    let cluster = file::read(&text, lab.dir(), None).expect("a cluster").cluster;
    let nodes = ["icc-etcd-5", "icc-etcd-4"];
    let up = || lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    let status = || lab.quorate(&["status", &lab.file()]);
    for mishap in InjectedFault::ALL {
        for node in &nodes[..mishap.affected_members()] {
            let member = cluster.members.iter().find(|m| m.name.as_str() == *node).expect("it");
            let now = jiff::Timestamp::now().as_second();
            let expired = || expired_certificate(&cluster, member, now);
            let script = mishap.script(&cluster, &member.name, expired).expect("a certificate");
            lab.run_on(node, &script.text);
        }
        wait_until("it shows", || status().code == 4);
        match mishap {
            InjectedFault::TwoStopped => {
                status().assert_prints("icc-etcd-4 and icc-etcd-5 are down.");
            }
            InjectedFault::NoData => {
                status().assert_prints("icc-etcd-5 is down.");
            }
            InjectedFault::WrongSetting => {
                up().assert_exit(1).assert_prints("does not accept ETCD_HEARTBEAT_INTERVAL=fast");
                lab.run_on(nodes[0], "sed -i /HEARTBEAT/d /etc/default/etcd\n");
            }
            InjectedFault::Partition => {
                wait_until("it is alone", || {
                    status().output().contains("icc-etcd-5 cannot reach the others.")
                });
                lab.run_on(nodes[0], "ip route flush type blackhole\n");
                wait_until("it is back", || status().code == 0);
            }
            InjectedFault::FullDisk => {
                status().assert_prints("icc-etcd-5 is down.");
                lab.quorate(&["check", &lab.file()]).assert_prints("no space left on device");
                // quorate cleans apt's cache, and nothing else.
                let films = "/var/lib/practice-disk/etcd/films";
                let packages = "/var/lib/practice-disk/archives";
                let first = format!("rm {packages}/linux-image-6.1.0-1_*; mkdir {films}");
                lab.run_on(nodes[0], &format!("{first}; mv {packages}/*.deb {films}\n"));
                up().assert_exit(3).assert_prints("MB in /var/lib/etcd/films");
                lab.run_on(nodes[0], &format!("mv {films}/* {packages}; rmdir {films}\n"));
                up().assert_exit(0).assert_prints("apt's package cache takes");
            }
            InjectedFault::ExpiredCertificate => {
                status().assert_prints("icc-etcd-5's certificate has expired.");
                let check = lab.quorate(&["check", &lab.file()]);
                check
                    .assert_prints("icc-etcd-5's certificate has expired.")
                    .assert_prints("To repair: quorate up");
                let runs = "systemctl show etcd -p MainPID\n";
                let before = lab.run_on(nodes[0], runs);
                up().assert_exit(0);
                assert_eq!(lab.run_on(nodes[0], runs), before, "etcd was not restarted");
            }
        }
        up().assert_exit(0).assert_prints("practice is healthy");
    }
}
