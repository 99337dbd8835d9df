//! Reads pasted host keys: output of `ssh-keygen -lf`, with or without shell prompts and host
//! names, bare fingerprints, public keys, and lines from `known_hosts`.

use ssh_key::PublicKey;

use super::keys::{self, unconfirmed_count};
use crate::{
    runtime::ssh::host_keys,
    ui::screen::{
        frame::Context,
        wizard::{Answers, Effect},
    },
};

/// The length of a SHA-256 hash in base64 without padding.
const DIGEST_LEN: usize = 43;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PastedKey {
    /// In the format of `ssh-keygen -l`.
    pub(crate) fingerprint: String,
    /// `ED25519`, `ECDSA`, `RSA` or `DSA`, if the pasted line includes the type.
    pub(crate) kind: Option<&'static str>,
    /// The words around the key, one of which may be the machine's name.
    pub(crate) words: Vec<String>,
}

/// The key type in a word such as `(ED25519)` or `ssh-ed25519`.
pub(crate) fn parse_key_type(word: &str) -> Option<&'static str> {
    let word = word.to_ascii_lowercase();
    ["ED25519", "ECDSA", "RSA", "DSA"]
        .into_iter()
        .find(|kind| {
            let kind = kind.to_ascii_lowercase();
            word.trim_matches(['(', ')']) == kind || word.starts_with(&format!("ssh-{kind}"))
        })
        .or_else(|| word.starts_with("ecdsa-sha2-").then_some("ECDSA"))
}

/// Every key in the text. A line without a key counts as the shell prompt for the keys after it.
fn parse_keys(text: &str) -> Vec<PastedKey> {
    let mut keys = Vec::new();
    let mut prompt_words = Vec::new();
    for line in text.split(['\r', '\n']) {
        let tokens: Vec<_> = line.split_whitespace().collect();
        let words = split_words(line);
        let Some(fingerprint) = find_fingerprint(&tokens) else {
            if !words.is_empty() {
                prompt_words = words;
            }
            continue;
        };

        let kind = tokens.iter().find_map(|token| parse_key_type(token));
        let words = words.into_iter().chain(prompt_words.iter().cloned()).collect();
        keys.push(PastedKey { fingerprint, kind, words });
    }
    keys
}

/// The words that could be a machine's name, in lower case.
fn split_words(line: &str) -> Vec<String> {
    line.split(|c: char| !c.is_ascii_alphanumeric() && !matches!(c, '-' | '.' | '_'))
        .map(|word| word.trim_matches(['.', '-']).to_ascii_lowercase())
        .filter(|word| !word.is_empty())
        .collect()
}

/// The fingerprint of a line's public key, or else the one that is written in the line.
fn find_fingerprint(tokens: &[&str]) -> Option<String> {
    match tokens.windows(2).find_map(|pair| pair.join(" ").parse::<PublicKey>().ok()) {
        Some(key) => Some(host_keys::fingerprint(&key)),
        None => tokens.iter().find_map(|token| parse_fingerprint(token)),
    }
}

/// The fingerprint in a word, without punctuation or padding.
fn parse_fingerprint(word: &str) -> Option<String> {
    let (_, after) = word.split_once("SHA256:")?;
    let is_base64 = |c: &char| c.is_ascii_alphanumeric() || matches!(c, '+' | '/');
    let digest: String = after.chars().take_while(is_base64).collect();
    (digest.len() == DIGEST_LEN).then(|| format!("SHA256:{digest}"))
}

/// Compares the host keys with those in `text`, and accepts every match.
pub(crate) fn paste(cx: &mut Context, answers: &mut Answers, text: &str) -> Vec<Effect> {
    let pasted = parse_keys(text);
    if pasted.is_empty() {
        let message = "No fingerprint found. `ssh-keygen -lf` prints one, starting with SHA256:";
        cx.notice = Some(message.to_owned());
        return Vec::new();
    }

    answers.access.pasted_keys.extend(pasted);
    let before = unconfirmed_count(answers);
    keys::match_pasted_keys(answers);
    let effects = keys::reply_to_accepted(answers);

    let newly_accepted = before.saturating_sub(unconfirmed_count(answers));
    let mismatches = answers.access.keys.values().filter(|key| key.differs()).count();
    cx.notice = Some(describe_result(newly_accepted, mismatches));
    effects
}

fn describe_result(accepted: usize, mismatches: usize) -> String {
    match (accepted, mismatches) {
        (0, 0) => "None of the new keys is in what you pasted.".to_owned(),
        (n, 0) => format!("{} what you pasted. Accepted.", describe_matches(n)),
        (0, n) => format!("Not what you pasted: {n} of the keys. Nothing is sent there."),
        (n, m) => {
            format!("{} what you pasted; {m} not. Nothing is sent there.", describe_matches(n))
        }
    }
}

fn describe_matches(n: usize) -> String {
    if n == 1 { "1 key matches".to_owned() } else { format!("{n} keys match") }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: &str =
        "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAcHKJN4YCXSvBsCQBohlc251uqOSKGkGVfAFu0TdSF";

    #[test]
    fn pasted_keys_are_read_in_all_common_formats() {
        let parsed: PublicKey = KEY.parse().unwrap();
        let digest = host_keys::fingerprint(&parsed);
        for (text, kind) in [
            (format!("256 {digest} root@n1 (ED25519)"), Some("ED25519")),
            (
                format!("root@n1:~# ssh-keygen -lf x.pub\r\n256 {digest} no comment (ED25519)\r\n"),
                Some("ED25519"),
            ),
            (format!("icc-etcd-2: {digest}="), None),
            (digest.clone(), None),
            (format!("  ({digest}),"), None),
            (KEY.to_owned(), Some("ED25519")),
            (format!("{KEY} root@n1"), Some("ED25519")),
            (format!("n1,10.0.0.1 {KEY}"), Some("ED25519")),
            (format!("|1|abc=|def= {KEY}"), Some("ED25519")),
            (format!("[n1]:2201 {KEY} x"), Some("ED25519")),
        ] {
            let keys = parse_keys(&text);
            assert_eq!(keys.len(), 1, "{text}");
            assert_eq!((&keys[0].fingerprint, keys[0].kind), (&digest, kind), "{text}");
        }
    }

    #[test]
    fn text_without_a_valid_key_yields_no_keys() {
        for text in [
            "",
            "hello",
            "SHA256:short",
            "MD5:16:27:ac:a5:76:28:2d:36:63:1b:56:4d:eb:df:a6:48",
            "ssh-ed25519 AAAA",
            "ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub",
            "198.18.30.32 198.18.30.33",
            "\u{1b}[31mSHA256:\u{7}",
        ] {
            assert_eq!(parse_keys(text), Vec::new(), "{text}");
        }
    }

    #[test]
    fn machine_names_come_from_the_line_itself_and_the_prompt_before_it() {
        let digest = format!("SHA256:{}", "a".repeat(DIGEST_LEN));
        let keys =
            parse_keys(&format!("ops@icc-etcd-2:~$ sudo x\n256 {digest} y (RSA)\n[N3] {digest}"));
        assert!(keys[0].words.iter().any(|word| word.starts_with("icc-etcd-2")), "{keys:?}");
        assert_eq!(keys[0].kind, Some("RSA"));
        assert!(keys[1].words.iter().any(|word| word == "n3"), "{keys:?}");
    }
}
