//! One machine differs from the others: quorate says how, and what it has ruled out.

use crate::practice::support::lab::Lab;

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
    lab.on("icc-etcd-4", BREAK);
    let up = ["up", &lab.file(), "--plain", "--yes"];
    lab.quorate(&up)
        .exits(1)
        .says("icc-etcd-4 cannot reach its package mirror")
        .says("differs   only on icc-etcd-4: /etc/apt/apt.conf.d/95proxy (")
        .says("differs   only on icc-etcd-4: deb http://127.0.0.1/debian bookworm main")
        .says("ruled out apt's lock · disk · clock")
        .says("option    Copy packages from icc-etcd-");
    lab.on("icc-etcd-4", MEND);
    lab.quorate(&up).exits(0).says("healthy");
}
