//! Transfers files as base64 in scripts and their output. Using the node's existing shell makes
//! root access, jump hosts and cancellation work as for any script.
//!
//! `dash` reads a script of 13 MB in 0.3 s.

use super::{Call, Host, HostError, ScriptOutput, Stream};

/// Base64 characters per line; an output line is limited to 4096 bytes.
const LINE_WIDTH: usize = 4000;
const MAX_FILES_PER_SCRIPT: usize = 1000;
/// The line that follows each file in a script's output.
const END_MARKER: &str = ".";

/// Runs a script that prints files as base64, each followed by a line with a dot. Returns the
/// script's result and the files. `max_bytes` limits their total size, and `sink` receives the
/// running byte count.
///
/// # Errors
/// If the script did not finish.
pub fn fetch(
    host: &mut dyn Host,
    call: Call<'_>,
    max_bytes: usize,
    sink: &mut dyn FnMut(usize),
) -> Result<(ScriptOutput, Vec<Vec<u8>>), HostError> {
    let mut files = Vec::new();
    let mut current = String::new();
    let mut received = 0;
    let mut answers = host.run(&[call], &mut |_, stream, line| {
        if stream == Stream::Err {
            return;
        }
        if line == END_MARKER {
            // An endless stream of empty files would also exhaust memory.
            if files.len() < MAX_FILES_PER_SCRIPT {
                files.push(decode_base64(&std::mem::take(&mut current)));
            }
        } else if received <= max_bytes {
            received += line.len() / 4 * 3;
            current.push_str(line);
            sink(received);
        }
    })?;
    let answer = answers.pop().ok_or(HostError::Lost { reason: "no answer came".to_owned() })?;
    // Invalid base64 cannot be the requested file, so it becomes an empty one.
    let files = files.into_iter().map(Option::unwrap_or_default).collect();
    Ok((answer, files))
}

/// Encodes `bytes` as lines of base64, for a here-document.
pub fn encode_base64(bytes: &[u8]) -> String {
    let all = openssl::base64::encode_block(bytes);
    let mut lines = String::with_capacity(all.len() + all.len() / LINE_WIDTH + 1);
    for line in all.as_bytes().chunks(LINE_WIDTH) {
        lines.push_str(&String::from_utf8_lossy(line));
        lines.push('\n');
    }
    lines
}

/// Decodes base64 that has no line breaks; `None` if it is invalid.
pub fn decode_base64(text: &str) -> Option<Vec<u8>> {
    openssl::base64::decode_block(text).ok()
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;
    use crate::runtime::ssh::scripted::ScriptedHost;

    fn call() -> Call<'static> {
        Call { script: b"give", as_root: true, timeout: Duration::from_secs(1) }
    }

    #[test]
    fn binary_files_round_trip() {
        let bytes: Vec<u8> = (0..=255).cycle().take(9001).collect();
        let output = format!("{}.\n{}.\n.\n!!\n.\n", encode_base64(&bytes), encode_base64(b"a"));
        assert!(output.lines().all(|line| line.len() <= LINE_WIDTH));
        let mut host = ScriptedHost::default().expect("give", 0, &output);
        let mut received = 0;
        let (_, files) = fetch(&mut host, call(), 20_000, &mut |bytes| received = bytes).unwrap();
        assert_eq!(files, [bytes, b"a".to_vec(), vec![], vec![]]);
        assert!(received >= 9002);
    }

    #[test]
    fn output_over_the_limit_is_dropped() {
        let output = format!("{}.\n", encode_base64(&vec![7; 60_000]));
        let mut host = ScriptedHost::default().expect("give", 0, &output);
        let (_, files) = fetch(&mut host, call(), 9000, &mut |_| ()).unwrap();
        assert!(files[0].len() < 9000 + LINE_WIDTH, "{}", files[0].len());
    }
}
