//! A mock host with canned replies. It tests quorate's logic, but cannot prove that a step works.

use std::{collections::VecDeque, net::SocketAddr, time::Duration};

use super::{ByteStream, Call, Host, HostError, ScriptOutput, Stream};

/// Replies in order, and fails the test on an unexpected call or an unused reply.
#[derive(Debug, Default)]
pub(crate) struct ScriptedHost {
    replies: VecDeque<Reply>,
}

#[derive(Debug)]
struct Reply {
    /// A substring that identifies the expected script.
    expected: String,
    output: ScriptOutput,
}

impl ScriptedHost {
    /// Expects a script that contains `part` next, and replies with `status` and `stdout`.
    #[must_use]
    pub(crate) fn expect(mut self, part: &str, status: i32, stdout: &str) -> Self {
        let output = ScriptOutput {
            status,
            stdout: stdout.to_owned(),
            stderr: String::new(),
            duration: Duration::ZERO,
        };
        self.replies.push_back(Reply { expected: part.to_owned(), output });
        self
    }
}

impl Host for ScriptedHost {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let mut answers = Vec::new();
        for (index, call) in calls.iter().enumerate() {
            let text = String::from_utf8_lossy(call.script);
            let Some(reply) = self.replies.pop_front() else { panic!("unscripted: {text}") };
            assert!(text.contains(&reply.expected), "expected {:?}, got: {text}", reply.expected);
            reply.output.stdout.lines().for_each(|line| sink(index, Stream::Out, line));
            answers.push(reply.output);
        }
        Ok(answers)
    }

    fn dial(&mut self, to: SocketAddr, _: Duration) -> Result<Box<dyn ByteStream + '_>, HostError> {
        Err(HostError::Unreachable { to, reason: "scripted".to_owned() })
    }
}

impl Drop for ScriptedHost {
    fn drop(&mut self) {
        if !std::thread::panicking() {
            assert!(self.replies.is_empty(), "never asked: {:?}", self.replies);
        }
    }
}
