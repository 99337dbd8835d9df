//! One machine differs from the others: quorate says how, and what it has ruled out.

use crate::support::lab::Lab;

/// A package source that does not exist, and a proxy that the others do not have.
const BREAK: &str = "\
mv /etc/apt/sources.list /root/sources.list
echo 'deb http://127.0.0.1/debian bookworm main' >/etc/apt/sources.list
echo 'Acquire::http::Proxy \"http://127.0.0.1:80\";' >/etc/apt/apt.conf.d/95proxy
rm -rf /var/lib/apt/lists/*
";

const MEND: &str = "\
mv /root/sources.list /etc/apt/sources.list
rm /etc/apt/apt.conf.d/95proxy
";

pub(crate) fn the_node_that_differs_is_named_and_continues_once_it_is_fixed(lab: &Lab) {
    lab.run_on("icc-etcd-3", BREAK);
    let up = ["up", &lab.file(), "--plain", "--yes"];
    lab.quorate(&up)
        .assert_exit(1)
        .assert_prints("icc-etcd-3 cannot reach its package mirror")
        .assert_prints("differs   only on icc-etcd-3: /etc/apt/apt.conf.d/95proxy (")
        .assert_prints("differs   only on icc-etcd-3: deb http://127.0.0.1/debian bookworm main")
        .assert_prints("ruled out apt's lock · disk · clock")
        .assert_prints("option    Copy packages from icc-etcd-");
    lab.run_on("icc-etcd-3", MEND);
    lab.quorate(&up).assert_exit(0).assert_prints("healthy");
}
