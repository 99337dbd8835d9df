//! A connection to an etcd member, and the decoding of its responses.

use serde::de::DeserializeOwned;
use serde_json::Value;

use super::error::RequestError;
use crate::{
    base::sanitize,
    cluster::{EtcdVersion, releases},
    logic::{steps::verify::ApiRequest, survey::response::VersionResponse},
    runtime::ssh::{
        ByteStream,
        https::{Connection, PendingHandshake, Request, Response},
    },
};

/// A reusable connection to a member's client port or peer port. Requests are never retried.
pub(crate) struct EtcdConnection<'h>(pub(super) Connection<Box<dyn ByteStream + 'h>>);

impl<'h> EtcdConnection<'h> {
    pub(crate) fn from_handshake(
        handshake: PendingHandshake<Box<dyn ByteStream + 'h>>,
    ) -> Result<Self, RequestError> {
        Ok(Self(handshake.finish()?))
    }

    /// Sends a request and waits for its response.
    pub(crate) fn call<T: DeserializeOwned>(
        &mut self,
        request: &Request,
    ) -> Result<T, RequestError> {
        parse(&self.0.send(request)?)
    }

    /// Like [`Self::call`], but as the gateway's own user. See [`crate::logic::survey::gateway_user`].
    pub(crate) fn call_as_gateway<T: DeserializeOwned>(
        &mut self,
        request: &Request,
    ) -> Result<T, RequestError> {
        parse(&self.0.send_without_accept(request)?)
    }

    /// Sends requests without waiting, so that they share one round trip.
    pub(crate) fn pipeline<'r>(
        &mut self,
        requests: impl IntoIterator<Item = &'r Request>,
    ) -> Result<(), RequestError> {
        Ok(requests.into_iter().try_for_each(|request| self.0.write_request(request))?)
    }

    /// Reads the response to the oldest pipelined request.
    pub(crate) fn receive<T: DeserializeOwned>(&mut self) -> Result<T, RequestError> {
        parse(&self.0.read_response()?)
    }

    /// Reads the next response as plain text, whatever its HTTP status.
    pub(crate) fn receive_text(&mut self) -> Result<String, RequestError> {
        Ok(String::from_utf8_lossy(&self.0.read_response()?.body).into_owned())
    }

    /// The member's version, if it has ever had a leader. Fails only if no HTTP response arrives.
    pub(super) fn version_with_leader(&mut self) -> Result<Option<EtcdVersion>, RequestError> {
        let response = self.0.send(&get("/version"))?;
        let versions = parse(&response).ok().filter(VersionResponse::has_cluster_version);
        Ok(versions.map(|versions| versions.server.parse().unwrap_or(releases::ASSUMED)))
    }
}

pub(crate) fn get(path: &str) -> Request {
    Request { method: "GET", path: path.to_owned(), body: None }
}

pub(crate) fn post((path, body): ApiRequest) -> Request {
    Request { method: "POST", path, body: Some(body) }
}

/// Converts sanitized JSON to a response type.
pub(super) fn decode<T: DeserializeOwned>(json: Value) -> Result<T, RequestError> {
    serde_json::from_value(json)
        .map_err(|error| RequestError::Unusable(format!("unexpected JSON: {error}")))
}

fn parse<T: DeserializeOwned>(response: &Response) -> Result<T, RequestError> {
    let excerpt = || {
        sanitize::truncated_line(&String::from_utf8_lossy(&response.body), 200).trim().to_owned()
    };
    if response.status != 200 {
        return Err(RequestError::Http { status: response.status, excerpt: excerpt() });
    }
    serde_json::from_slice(&response.body)
        .map(sanitize::json_response)
        .map_err(|_| RequestError::Unusable(format!("no JSON: {}", excerpt())))
        .and_then(decode)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::survey::response::AlarmResponse;

    #[test]
    fn a_malformed_alarm_list_is_an_error_not_an_empty_list() {
        let alarms =
            |body: &str| parse::<AlarmResponse>(&Response { status: 200, body: body.into() });
        assert_eq!(alarms("{}").unwrap().status_errors().count(), 0);
        for body in ["<html>", r#"{"alarms":7}"#, r#"{"alarms":[{"memberID":"x"}]}"#] {
            assert!(matches!(alarms(body), Err(RequestError::Unusable(_))), "{body}");
        }
    }

    #[test]
    fn an_error_response_keeps_its_status_and_body() {
        let response = Response { status: 404, body: "not found".into() };
        let error = parse::<Value>(&response).unwrap_err();
        assert_eq!(error, RequestError::Http { status: 404, excerpt: "not found".to_owned() });
        assert_eq!(error.to_string(), "HTTP 404: not found");
    }
}
