//! The HTTP/1.1 requests of one connection. `ureq-proto` knows the protocol; this module does the I/O,
//! and limits what a server can send.

use std::{
    collections::VecDeque,
    io::{ErrorKind, Read, Write},
    net::IpAddr,
};

use ureq_proto::{
    BodyMode,
    client::{Call, RecvResponseResult, SendRequestResult, state::RecvResponse},
    http::{self, header},
};

use super::{HttpsError, Request, Response, map_io_error};
use crate::base::sanitize;

/// Counts the headers and the framing too. For comparison, etcd's `/metrics` is about 100 KiB.
const MAX_RESPONSE_BYTES: usize = 4 * 1024 * 1024;
/// The limit on a part that is parsed only once it is complete, such as the headers.
const MAX_PART_BYTES: usize = 16 * 1024;

pub(super) struct Pipeline {
    host: IpAddr,
    /// The requests that still wait for their responses, oldest first.
    pending: VecDeque<Call<RecvResponse>>,
    /// What has been received but not parsed. It can belong to the next response.
    input: Vec<u8>,
    /// The bytes received for the current response.
    received: usize,
}

impl Pipeline {
    pub(super) fn new(host: IpAddr) -> Self {
        Self { host, pending: VecDeque::new(), input: Vec::new(), received: 0 }
    }

    pub(super) fn write(
        &mut self,
        stream: &mut dyn Write,
        request: &Request,
        with_accept: bool,
    ) -> Result<(), HttpsError> {
        let host =
            if self.host.is_ipv6() { format!("[{}]", self.host) } else { self.host.to_string() };
        let mut head = http::Request::builder()
            .method(request.method)
            .uri(&request.path)
            .header(header::HOST, host);
        if with_accept {
            head = head.header(header::ACCEPT, "*/*");
        }
        if let Some(body) = &request.body {
            head = head
                .header(header::CONTENT_TYPE, "application/json")
                .header(header::CONTENT_LENGTH, body.len());
        }

        let mut call = Call::new(head.body(()).map_err(invalid)?).map_err(invalid)?.proceed();
        let mut bytes = vec![0; MAX_PART_BYTES];
        let length = call.write(&mut bytes).map_err(invalid)?;
        bytes.truncate(length);

        let body = request.body.as_deref().unwrap_or_default();
        bytes.extend(body.as_bytes());
        let call = match call.proceed().map_err(invalid)? {
            Some(SendRequestResult::RecvResponse(call)) => Some(call),
            Some(SendRequestResult::SendBody(mut call)) => {
                call.consume_direct_write(body.len()).map_err(invalid)?;
                call.proceed()
            }
            _ => None,
        };
        self.pending.push_back(call.ok_or_else(|| invalid("the request is too long"))?);
        stream.write_all(&bytes).and_then(|()| stream.flush()).map_err(|e| map_io_error(&e))
    }

    /// Reads the response to the oldest pending request.
    pub(super) fn read(&mut self, stream: &mut dyn Read) -> Result<Response, HttpsError> {
        let mut call = self.pending.pop_front().ok_or(HttpsError::Closed)?;
        self.received = self.input.len();
        let status = loop {
            let (used, head) =
                call.try_response(&self.input, false).map_err(|e| self.bad_head(&e))?;
            self.input.drain(..used);
            if let Some(head) = head {
                break head.status().as_u16();
            }
            if used == 0 && !self.receive(stream)? {
                return Err(HttpsError::Closed);
            }
        };

        let mut body = Vec::new();
        let Some(RecvResponseResult::RecvBody(mut call)) = call.proceed() else {
            return Ok(Response { status, body });
        };
        let ends_with_connection = call.body_mode() == BodyMode::CloseDelimited;
        let mut output = vec![0; MAX_PART_BYTES];
        while ends_with_connection || !call.can_proceed() {
            let (used, length) = call.read(&self.input, &mut output).map_err(invalid)?;
            self.input.drain(..used);
            body.extend(&output[..length]);
            if used == 0 && !self.receive(stream)? {
                return if ends_with_connection {
                    Ok(Response { status, body })
                } else {
                    Err(HttpsError::Closed)
                };
            }
        }
        Ok(Response { status, body })
    }

    /// Waits for more input. Returns `false` at the end of the stream.
    fn receive(&mut self, stream: &mut dyn Read) -> Result<bool, HttpsError> {
        if self.input.len() > MAX_PART_BYTES {
            return Err(invalid("headers or a line without an end"));
        }
        if self.received > MAX_RESPONSE_BYTES {
            return Err(invalid(format!("a response of more than {MAX_RESPONSE_BYTES} bytes")));
        }

        let mut bytes = [0; 8192];
        let length = match stream.read(&mut bytes) {
            Err(error) if error.kind() == ErrorKind::Interrupted => return Ok(true),
            length => length.map_err(|e| map_io_error(&e))?,
        };
        self.input.extend(&bytes[..length]);
        self.received += length;
        Ok(length > 0)
    }

    /// The first line names the protocol of a server that does not speak HTTP.
    fn bad_head(&self, error: &ureq_proto::Error) -> HttpsError {
        match String::from_utf8_lossy(&self.input).split_once('\n') {
            Some((line, _)) if line.starts_with("HTTP/1.") => invalid(error),
            Some((line, _)) => invalid(format!("it begins with {:?}", sanitize::text(line))),
            None => invalid("a line without an end"),
        }
    }
}

fn invalid(problem: impl std::fmt::Display) -> HttpsError {
    HttpsError::Http(problem.to_string())
}

#[cfg(test)]
mod tests {
    use std::io;

    use super::*;

    const OK: &str = "HTTP/1.1 200 OK\r\n";
    const CHUNKED: &str = "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n";

    /// Delivers at most this many bytes at a time.
    struct Packets<R>(R, u64);

    impl<R: Read> Read for Packets<R> {
        fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
            self.0.by_ref().take(self.1).read(buf)
        }
    }

    /// Sends `count` requests before it reads their responses.
    fn responses(count: usize, mut server: impl Read) -> Result<Vec<(u16, String)>, HttpsError> {
        let mut pipeline = Pipeline::new([127, 0, 0, 1].into());
        let request = Request { method: "GET", path: "/".to_owned(), body: None };
        for _ in 0..count {
            pipeline.write(&mut io::sink(), &request, true)?;
        }
        let responses = (0..count).map(|_| pipeline.read(&mut server));
        responses.map(|read| read.map(|r| (r.status, String::from_utf8(r.body).unwrap()))).collect()
    }

    fn problem(text: &str) -> String {
        responses(1, text.as_bytes()).unwrap_err().to_string()
    }

    #[test]
    fn a_request_has_only_the_headers_that_it_needs() {
        let mut pipeline = Pipeline::new("fd00::1".parse().unwrap());
        let get = Request { method: "GET", path: "/health?a=b".to_owned(), body: None };
        let post =
            Request { method: "POST", path: "/v3/kv".to_owned(), body: Some("{}".to_owned()) };
        let mut sent = Vec::new();
        pipeline.write(&mut sent, &get, true).unwrap();
        pipeline.write(&mut sent, &post, false).unwrap();
        assert_eq!(
            String::from_utf8(sent).unwrap(),
            "GET /health?a=b HTTP/1.1\r\nhost: [fd00::1]\r\naccept: */*\r\n\r\n\
             POST /v3/kv HTTP/1.1\r\nhost: [fd00::1]\r\ncontent-type: application/json\r\n\
             content-length: 2\r\n\r\n{}"
        );
    }

    #[test]
    fn pipelined_responses_are_separated_wherever_a_packet_ends() {
        let large = "x".repeat(3 * MAX_PART_BYTES);
        let cases = [
            (format!("{OK}Content-Length: 2\r\n\r\nhi"), 200, "hi"),
            ("HTTP/1.1 503 No\r\ncontent-length:0\r\n\r\n".to_owned(), 503, ""),
            (
                format!("{CHUNKED}3;x\r\nabc\r\nA\r\n0123456789\r\n0\r\nT: 1\r\n\r\n"),
                200,
                "abc0123456789",
            ),
            ("HTTP/1.1 204 No Content\r\n\r\n".to_owned(), 204, ""),
            (format!("{CHUNKED}{:x}\r\n{large}\r\n0\r\n\r\n", large.len()), 200, &large),
            (format!("HTTP/1.1 100 Continue\r\n\r\n{OK}Content-Length: 1\r\n\r\nx"), 200, "x"),
            ("HTTP/1.0 200 OK\n\nto the end".to_owned(), 200, "to the end"),
        ];
        let stream: String = cases.iter().map(|(text, ..)| text.as_str()).collect();
        let expected = cases.map(|(_, status, body)| (status, body.to_owned()));
        for size in [1, 2, 3, 7, 50, 1500, u64::MAX] {
            let server = Packets(stream.as_bytes(), size);
            assert_eq!(responses(expected.len(), server).unwrap(), expected, "{size}");
        }
    }

    #[test]
    fn a_complete_response_needs_no_further_read() {
        struct Silent;
        impl Read for Silent {
            fn read(&mut self, _: &mut [u8]) -> io::Result<usize> {
                Err(ErrorKind::TimedOut.into())
            }
        }

        for text in
            [format!("{OK}Content-Length: 1\r\n\r\nx"), format!("{CHUNKED}1\r\nx\r\n0\r\n\r\n")]
        {
            assert_eq!(
                responses(1, text.as_bytes().chain(Silent)),
                Ok(vec![(200, "x".to_owned())])
            );
            assert_eq!(responses(2, text.as_bytes().chain(Silent)), Err(HttpsError::TimedOut));
        }
    }

    #[test]
    fn a_response_that_is_cut_off_is_never_taken_for_a_whole_one() {
        for text in
            [format!("{OK}Content-Length: 2\r\n\r\nhi"), format!("{CHUNKED}2\r\nhi\r\n0\r\n\r\n")]
        {
            for end in 0..text.len() {
                assert_eq!(responses(1, &text.as_bytes()[..end]), Err(HttpsError::Closed), "{end}");
            }
        }
    }

    #[test]
    fn another_protocol_is_named() {
        assert!(problem("SSH-2.0-\x1b[1mx\r\n").ends_with("it begins with \"SSH-2.0-x\""));
        assert!(problem("\u{15}\u{3}").ends_with("a line without an end"));
        assert!(problem(&format!("{OK}Content-Length: x\r\n\r\n")).ends_with("not a number"));
        assert!(problem(&format!("{CHUNKED}z\r\n")).ends_with("as a number"));
    }

    #[test]
    fn an_endless_response_is_refused() {
        let too_large = "a response of more than 4194304 bytes";
        let endless = "a line without an end";
        for (start, repeated, expected) in [
            (format!("{OK}Content-Length: 99999999999\r\n\r\n"), "x", too_large),
            (format!("{OK}\r\n"), "x", too_large),
            (CHUNKED.to_owned(), "8\r\n12345678\r\n", too_large),
            (format!("{CHUNKED}0\r\n"), "Trailer: 12345678\r\n", too_large),
            (String::new(), "HTTP/1.1 100 Continue\r\n\r\n", too_large),
            (OK.to_owned(), "A: 1\r\n", "too many headers"),
            (format!("{OK}A: "), "1", endless),
            (CHUNKED.to_owned(), "1", endless),
        ] {
            let text =
                start + &repeated.repeat((MAX_RESPONSE_BYTES + MAX_PART_BYTES) / repeated.len());
            assert!(problem(&text).ends_with(expected), "{repeated:?}: {}", problem(&text));
        }
    }

    #[test]
    fn the_limit_counts_each_response_alone() {
        let length = MAX_RESPONSE_BYTES - MAX_PART_BYTES;
        let text = format!("{OK}Content-Length: {length}\r\n\r\n{}", "x".repeat(length)).repeat(2);
        assert_eq!(responses(2, text.as_bytes()).unwrap()[1].1.len(), length);
    }
}
