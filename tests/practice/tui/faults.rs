//! Faults injected for practice. Each must be detected, explained and repairable.

use std::fs;

use quorate::{cluster::file, pki::expired_certificate, steps::training::faults::Mishap};

use crate::practice::support::lab::{Lab, until};

pub(crate) fn every_mishap_shows_and_can_be_repaired(lab: &Lab) {
    let text = fs::read_to_string(lab.file()).expect("the cluster file");
    let cluster = file::read(&text, lab.dir(), None).expect("a cluster").cluster;
    let nodes = ["icc-etcd-5", "icc-etcd-4"];
    let up = || lab.quorate(&["up", &lab.file(), "--plain", "--yes"]);
    let status = || lab.quorate(&["status", &lab.file()]);
    for mishap in Mishap::ALL {
        for node in &nodes[..mishap.members()] {
            let member = cluster.members.iter().find(|m| m.name.as_str() == *node).expect("it");
            let now = jiff::Timestamp::now().as_second();
            let expired = || expired_certificate(&cluster, member, now);
            let script = mishap.script(&cluster, &member.name, expired).expect("a certificate");
            lab.on(node, &script.text);
        }
        until("it shows", || status().code == 4);
        match mishap {
            Mishap::TwoStopped => {
                status().says("icc-etcd-4 and icc-etcd-5 are down.");
            }
            Mishap::NoData => {
                status().says("icc-etcd-5 is down.");
            }
            Mishap::WrongSetting => {
                up().exits(1).says("does not accept ETCD_HEARTBEAT_INTERVAL=fast");
                lab.on(nodes[0], "sed -i /HEARTBEAT/d /etc/default/etcd\n");
            }
            Mishap::CutOff => {
                until("it is alone", || {
                    status().all().contains("icc-etcd-5 cannot reach the others.")
                });
                lab.on(nodes[0], "ip route flush type blackhole\n");
                until("it is back", || status().code == 0);
            }
            Mishap::FullDisk => {
                status().says("icc-etcd-5 is down.");
                lab.quorate(&["check", &lab.file()]).says("no space left on device");
                // quorate cleans apt's cache, and nothing else.
                let films = "/var/lib/practice-disk/etcd/films";
                let packages = "/var/lib/practice-disk/archives";
                let first = format!("rm {packages}/linux-image-6.1.0-1_*; mkdir {films}");
                lab.on(nodes[0], &format!("{first}; mv {packages}/*.deb {films}\n"));
                up().exits(3).says("MB in /var/lib/etcd/films");
                lab.on(nodes[0], &format!("mv {films}/* {packages}; rmdir {films}\n"));
                up().exits(0).says("apt's package cache takes");
            }
            Mishap::ExpiredCertificate => {
                status().says("icc-etcd-5's certificate has expired.");
                let check = lab.quorate(&["check", &lab.file()]);
                check.says("icc-etcd-5's certificate has expired.").says("To repair: quorate up");
                let runs = "systemctl show etcd -p MainPID\n";
                let before = lab.on(nodes[0], runs);
                up().exits(0);
                assert_eq!(lab.on(nodes[0], runs), before, "etcd was not restarted");
            }
        }
        up().exits(0).says("practice is healthy");
    }
}
