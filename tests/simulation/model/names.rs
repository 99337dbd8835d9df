//! The model's small numbers as the product's addresses, names and IDs.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::LazyLock,
};

use quorate::{
    cluster::{self, Cluster, ClusterId, EtcdVersion, Identity, MemberId},
    logic::{steps::members::placeholder_url, survey::observation::KnownMember},
};

use super::{
    etcd::FIRST_ID,
    members::{Member, Members},
    world::Address,
};

/// One for each minor version that the machines can run, from 3.3 on.
pub(crate) const RELEASES: [EtcdVersion; 5] = [
    EtcdVersion::new(3, 3, 25),
    EtcdVersion::new(3, 4, 23),
    EtcdVersion::new(3, 5, 36),
    EtcdVersion::new(3, 6, 17),
    EtcdVersion::new(3, 7, 4),
];

/// Addresses that no machine has.
pub(crate) const PLACEHOLDERS: std::ops::Range<Address> = 24..32;

pub(crate) static SAMPLE: LazyLock<Cluster> = LazyLock::new(|| {
    let text = include_str!("../../../assets/cluster.toml");
    Cluster::parse(text, Path::new("/lab"), None).unwrap()
});

pub(crate) struct Host {
    pub(crate) member: cluster::Member,
    pub(crate) peer_url: String,
    client_url: String,
}

pub(crate) fn host(address: Address) -> &'static Host {
    static HOSTS: LazyLock<Vec<Host>> = LazyLock::new(|| {
        let host = |number| {
            let address: cluster::Address = format!("10.0.{number}.1").parse().unwrap();
            let name = format!("n{number}").parse().unwrap();
            let member = cluster::Member::new(name, address);
            Host { member, peer_url: address.peer_url(), client_url: address.client_url() }
        };
        (0..PLACEHOLDERS.end).map(host).collect()
    });
    &HOSTS[usize::from(address)]
}

pub(crate) fn address_of(address: cluster::Address) -> Address {
    let IpAddr::V4(ip) = address.ip() else { unreachable!("the model has only IPv4") };
    ip.octets()[2]
}

pub(crate) fn cluster(file: &[Address]) -> Cluster {
    let members = file.iter().map(|address| host(*address).member.clone());
    Cluster { members: members.collect(), ..SAMPLE.clone() }
}

pub(crate) fn data_dir(number: u8) -> PathBuf {
    if number == 0 { SAMPLE.data_dir.clone() } else { format!("/data/{number}").into() }
}

thread_local!(static CLUSTER_IDS: RefCell<BTreeMap<u32, ClusterId>> = RefCell::default());

/// The ID of a cluster that began with these peer URLs, given as bits, or that was restored.
pub(crate) fn cluster_id(urls: u32) -> ClusterId {
    let predict = || {
        let file: Vec<_> = (0..32).filter(|address| urls & 1 << address != 0).collect();
        Identity::predict(&cluster(&file)).cluster
    };
    CLUSTER_IDS.with_borrow_mut(|ids| *ids.entry(urls).or_insert_with(predict))
}

/// Assigns a number to a history's nth restored cluster. Its high bits are no machine's address.
pub(crate) fn restored_cluster(nth: usize, id: ClusterId) -> u32 {
    let number = u32::MAX - u32::try_from(nth).unwrap();
    CLUSTER_IDS.with_borrow_mut(|ids| ids.insert(number, id));
    number
}

/// The IDs with which the file's cluster begins in the model.
pub(crate) fn first_identity(file: &[Address]) -> Identity {
    let mut first = Identity::predict(&cluster(file));
    for address in file {
        let id = member_id(FIRST_ID + u32::from(*address));
        first.members.insert(host(*address).member.name.clone(), id);
    }
    first
}

pub(crate) fn member_id(id: u32) -> MemberId {
    MemberId(u64::from(id))
}

pub(crate) fn member_name(id: u32) -> String {
    format!("m{id}")
}

pub(crate) fn release_of(version: EtcdVersion) -> usize {
    RELEASES.iter().position(|release| release.minor == version.minor).unwrap()
}

pub(crate) fn member_list(members: &Members) -> Vec<KnownMember> {
    let entry = |member: &Member| {
        let (id, host) = (member_id(member.id), host(member.address));
        let is_free = PLACEHOLDERS.contains(&member.address);
        KnownMember {
            id,
            name: if member.started { member_name(member.id) } else { String::new() },
            peer_urls: vec![if is_free { placeholder_url(id) } else { host.peer_url.clone() }],
            client_urls: if member.started { vec![host.client_url.clone()] } else { Vec::new() },
            learner: member.learner,
        }
    };
    members.all().iter().map(entry).collect()
}

pub(crate) fn members_of(list: &[KnownMember]) -> Members {
    let (mut members, mut free) = (Members::default(), PLACEHOLDERS);
    for known in list {
        let address =
            (0..PLACEHOLDERS.start).find(|node| host(*node).peer_url == known.peer_urls[0]);
        members.add(Member {
            id: u32::try_from(known.id.0).unwrap(),
            address: address.or_else(|| free.next()).unwrap(),
            started: !known.name.is_empty(),
            learner: known.learner,
        });
    }
    members
}
