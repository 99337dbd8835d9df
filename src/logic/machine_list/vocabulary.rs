//! Words that have the same meaning in most lists of machines.

/// The kind of value that a key or column heading announces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Address,
    /// An address that belongs to the network, such as a gateway.
    Infrastructure,
    Other,
}

const ADDRESS_FIELDS: &str = "ip ips ipv4 ipv6 inet inet6 addr addrs address addresses adresse \
    ipaddress url urls endpoint endpoints private public internal external";
const INFRASTRUCTURE_FIELDS: &str = "gateway gateway4 gw via mask netmask subnet brd broadcast \
    dns nameserver nameservers ntp proxy proxyjump vip discovery";
const OTHER_FIELDS: &str =
    "name host hosts hostname user port id status state version vars children networks outputs";
/// The labels of a machine's name, best first.
const NAME_LABELS: &str = "name names nodename membername etcdname vmname servername computername host hostname fqdn node";
const JUMP_HOSTS: &str = "bastion jump jumphost jumpbox";
const STATES: &str = "started unstarted running stopped ready notready active alive up down \
    true false yes no none null";
const FUNCTION_WORDS: &str = "and or is are at the for on in to with has have use";
const INTERFACES: [&str; 7] = ["eth", "ens", "enp", "eno", "vnet", "nic", "bond"];

fn position(list: &str, word: &str) -> Option<usize> {
    list.split(' ').position(|entry| entry.eq_ignore_ascii_case(word))
}

/// Classifies a label by its last part: `access_ip`, `INTERNAL-IP`, `peerURLs`.
pub(super) fn field(label: &str) -> Option<Field> {
    let part = label.rsplit(['_', '-', ' ']).next().filter(|part| !part.is_empty())?;
    let is_hump =
        |pair: &[u8]| matches!(pair[0], b'a'..=b'z' | b'0'..=b'9') && pair[1].is_ascii_uppercase();
    let start = part.as_bytes().windows(2).rposition(is_hump).map_or(0, |index| index + 1);
    [
        (ADDRESS_FIELDS, Field::Address),
        (INFRASTRUCTURE_FIELDS, Field::Infrastructure),
        (OTHER_FIELDS, Field::Other),
    ]
    .into_iter()
    .find_map(|(list, field)| position(list, &part[start..]).map(|_| field))
}

/// `None` unless the label announces a machine's name. Lower is better.
pub(super) fn name_label_rank(label: &str) -> Option<usize> {
    position(NAME_LABELS, &label.replace(['_', '-', ' '], ""))
}

/// How well an address with this label suits traffic between members. Lower is better.
pub(super) fn address_label_rank(label: &str) -> u8 {
    let label = label.to_ascii_lowercase();
    let mentions = |parts: &[&str]| parts.iter().any(|part| label.contains(part));
    if mentions(&["peer", "priv", "intern"]) {
        0
    } else if mentions(&["public", "extern", "floating", "client", "ansible", "ssh", "ipmi"]) {
        2
    } else {
        1
    }
}

/// Whether the label is that of a jump host's address, as `bastion_ip` is.
pub(super) fn is_jump_host(label: &str) -> bool {
    label.split(['_', '-']).any(|part| position(JUMP_HOSTS, part).is_some())
}

/// Whether the word suggests that its line is a sentence.
pub(super) fn is_function_word(word: &str) -> bool {
    position(FUNCTION_WORDS, word).is_some()
}

/// Whether the word looks like `n1` or `etcd-2.example`.
pub(super) fn is_numbered(word: &str) -> bool {
    word.starts_with(char::is_alphabetic) && word.contains(|c: char| c.is_ascii_digit())
}

/// Whether the word is a state, quantity, ID, version or network interface.
pub(super) fn is_attribute(word: &str) -> bool {
    let digit_after = |prefix: &str| {
        word.strip_prefix(prefix).is_some_and(|rest| rest.starts_with(|c: char| c.is_ascii_digit()))
    };
    let is_id = |part: &str| part.len() >= 12 && part.bytes().all(|b| b.is_ascii_hexdigit());
    position(STATES, word).is_some()
        || !word.starts_with(char::is_alphabetic)
        || word.contains(':')
        || word.split('-').any(is_id)
        || (digit_after("v") && word.contains('.'))
        || INTERFACES.into_iter().any(digit_after)
}
