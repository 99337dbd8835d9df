//! Tests from a member's node which of the other members are down, whether or not SSH reaches them.

use crate::{
    cluster::url::Url,
    logic::{script::Script, survey::observation::KnownMember},
};

const TEST_EACH: &str = r#"for target; do
  # shellcheck disable=SC2016 # bash expands it
  (timeout 3 bash -c 'exec 3<>"/dev/tcp/$0"' "$target" 2>/dev/null || echo "silent $target") &
done
wait"#;

pub fn script(members: &[KnownMember]) -> Script {
    Script::builder().args(members.iter().flat_map(targets)).line(TEST_EACH).build()
}

/// The members that accept no connection at any of their peer URLs.
pub fn silent(members: &[KnownMember], output: &str) -> Vec<KnownMember> {
    let failed: Vec<_> = output.lines().filter_map(|line| line.strip_prefix("silent ")).collect();
    let is_silent = |member: &&KnownMember| {
        let targets = targets(member);
        !targets.is_empty() && targets.iter().all(|target| failed.contains(&target.as_str()))
    };
    members.iter().filter(is_silent).cloned().collect()
}

fn targets(member: &KnownMember) -> Vec<String> {
    let urls = member.peer_urls.iter().filter_map(|url| Url::parse(url));
    urls.map(|url| format!("{}/{}", url.host, url.port)).collect()
}
