//! Spots known mistakes in the output of the user's shell. Some leave no other trace, such as the
//! errors of apt and etcdctl.
//!
//! The findings contain nothing that was typed, and the output is not stored.

use crate::{
    base::sanitize,
    cluster::MemberName,
    logic::findings::{self, Diagnosis},
};

/// Longer lines are truncated.
const MAX_LINE_BYTES: usize = 1024;
/// Only the last lines of each chunk are scanned, so that a flood of output stays cheap.
const MAX_LINES_PER_CHUNK: usize = 64;

/// Scans the output of one shell incrementally.
#[derive(Debug)]
pub struct ShellDiagnosis {
    node: MemberName,
    partial: Vec<u8>,
}

impl ShellDiagnosis {
    pub fn new(node: MemberName) -> Self {
        Self { node, partial: Vec::new() }
    }

    /// Consumes a chunk of output, and returns the findings in the lines that it completes.
    pub fn feed(&mut self, bytes: &[u8]) -> Vec<Diagnosis> {
        let mut pieces = bytes.split(|byte| b"\r\n".contains(byte)).peekable();
        let mut lines = Vec::new();
        while let Some(piece) = pieces.next() {
            let available = MAX_LINE_BYTES.saturating_sub(self.partial.len());
            self.partial.extend(piece.iter().take(available));
            if pieces.peek().is_some() {
                lines.push(std::mem::take(&mut self.partial));
            }
        }
        let first = lines.len().saturating_sub(MAX_LINES_PER_CHUNK);
        let last = lines.iter().skip(first).map(|line| sanitize::line(line));
        let last: Vec<_> = last.filter(|line| !line.is_empty()).collect();
        let texts: Vec<_> = last.iter().map(String::as_str).collect();
        findings::scan_terminal(&self.node, &texts)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn detects_errors_across_chunk_boundaries() {
        let apt = "root@n1:~# apt-get install etcd\r\nReading package lists... Done\r\n\
                   \x1b[1mE: \x1b[0mPackage 'etcd' has no installation candidate\r\n";
        for cut in 0..apt.len() {
            let (first, second) = apt.split_at(cut);
            let mut shell = ShellDiagnosis::new("n1".parse().unwrap());
            let found = [shell.feed(first.as_bytes()), shell.feed(second.as_bytes())].concat();
            let ids: Vec<_> = found.iter().map(Diagnosis::id).collect();
            assert_eq!(ids, ["no-candidate"], "{cut}");
        }
        for (output, id) in [
            ("Error: unknown flag: --ca-file\n", "etcdctl-other-api"),
            ("flag provided but not defined: -insecure-transport\n", "etcdctl-other-api"),
            ("open /etc/etcd/etcd.pem: no such file or directory\n", "file-missing"),
        ] {
            let found = ShellDiagnosis::new("n1".parse().unwrap()).feed(output.as_bytes());
            assert_eq!(found.iter().map(Diagnosis::id).collect::<Vec<_>>(), [id], "{output}");
        }
    }

    #[test]
    fn promise_6_findings_contain_no_typed_input() {
        let output = "# apt-get install s3cret\nE: Unable to locate package s3cret\n\
                    Error: unknown flag: --s3cret\nopen /tmp/s3cret: no such file or directory\n";
        let found = ShellDiagnosis::new("n1".parse().unwrap()).feed(output.as_bytes());
        assert_eq!(found.len(), 3, "{found:?}");
        assert!(!format!("{found:?}").contains("s3cret"), "{found:?}");
    }

    #[test]
    fn long_lines_are_truncated() {
        let mut shell = ShellDiagnosis::new("n1".parse().unwrap());
        assert!(shell.feed(&vec![b'x'; 1_000_000]).is_empty());
        assert!(shell.partial.len() <= MAX_LINE_BYTES);
    }
}
