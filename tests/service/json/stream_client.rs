//! A client for server-sent events and Connect streams. It fails on anything that the formats do not allow.

use http_body_util::{BodyExt, Full};
use hyper::HeaderMap;
use hyper::body::{Bytes, Incoming};
use prost::Message;
use prost::bytes::{Buf, BytesMut};
use prost_reflect::{DynamicMessage, MessageDescriptor};
use serde_json::Value;
use support::wait::WithTimeout;
use tonic::body::Body;

use super::{HttpClient, method_descriptor};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Format {
    Events,
    ConnectJson,
    ConnectProto,
}

pub const FORMATS: [Format; 3] = [Format::Events, Format::ConnectJson, Format::ConnectProto];

impl Format {
    pub const fn request_type(self) -> &'static str {
        match self {
            Format::Events => "application/json",
            Format::ConnectJson => "application/connect+json",
            Format::ConnectProto => "application/connect+proto",
        }
    }

    pub fn encode_request(self, name: &str, request: &impl Message) -> Bytes {
        let message = DynamicMessage::decode(method_descriptor(name).input(), &request.encode_to_vec()[..]);
        let json = serde_json::to_vec(&message.expect("the method's request")).expect("JSON");
        match self {
            Format::Events => json.into(),
            Format::ConnectJson => frame(0, &json),
            Format::ConnectProto => frame(0, &request.encode_to_vec()),
        }
    }
}

pub fn frame(flags: u8, message: &[u8]) -> Bytes {
    [&[flags][..], &u32::try_from(message.len()).expect("a length").to_be_bytes(), message].concat().into()
}

/// Returns the `ErrorReason` of an error in Connect's format.
pub fn error_reason(error: &Value) -> &str {
    error["details"][0]["debug"]["reason"].as_str().unwrap_or_else(|| panic!("no reason: {error}"))
}

pub struct MessageStream {
    format: Format,
    message_type: MessageDescriptor,
    body: Incoming,
    buffer: BytesMut,
    pub status: u16,
    pub headers: HeaderMap,
    /// The `id` of the last event that had one.
    pub last_id: Option<String>,
    retry_ms: Option<u32>,
}

impl HttpClient {
    pub async fn open_stream(
        &self,
        format: Format,
        name: &str,
        headers: &[(&str, &str)],
        request: &impl Message,
    ) -> MessageStream {
        self.open_stream_with_body(format, name, headers, format.encode_request(name, request)).await
    }

    pub async fn open_stream_with_body(
        &self,
        format: Format,
        name: &str,
        headers: &[(&str, &str)],
        body: Bytes,
    ) -> MessageStream {
        let headers = [&[("content-type", format.request_type())], headers].concat();
        let (head, body) = self.start("POST", name, &headers, Body::new(Full::new(body))).await.into_parts();

        let status = head.status.as_u16();
        let expected =
            if (format, status) == (Format::Events, 200) { "text/event-stream" } else { format.request_type() };
        assert!(head.headers["content-type"] == expected && (status == 200 || format == Format::Events), "{head:?}");

        let message_type = method_descriptor(name).output();
        MessageStream {
            format,
            message_type,
            body,
            buffer: BytesMut::new(),
            status,
            headers: head.headers,
            last_id: None,
            retry_ms: None,
        }
    }
}

impl MessageStream {
    /// Returns the next message, `None` at the end of a complete stream, or the error that ends the stream.
    pub async fn next<T: Message + Default>(&mut self) -> Result<Option<T>, Value> {
        let (is_last, data) = match self.format {
            _ if self.status != 200 => (true, format!(r#"{{"error":{}}}"#, self.read_line().await).into_bytes()),
            Format::Events => self.read_event().await,
            Format::ConnectJson | Format::ConnectProto => self.read_frame().await,
        };

        if is_last {
            while self.read_more().await {}
            assert_eq!(self.buffer, "", "nothing follows the end");
            let end: Value = serde_json::from_slice(&data).expect("JSON");
            return end.get("error").cloned().map_or(Ok(None), Err);
        }

        if self.format == Format::ConnectProto {
            return Ok(Some(T::decode(&data[..]).expect("protobuf")));
        }
        // This rejects unknown fields, so the result has everything that was sent.
        let mut json = serde_json::Deserializer::from_slice(&data);
        let message = DynamicMessage::deserialize(self.message_type.clone(), &mut json).expect("the message");
        json.end().expect("only one message");
        Ok(Some(message.transcode_to().expect("the same type")))
    }

    pub async fn expect<T: Message + Default>(&mut self) -> T {
        self.next().await.expect("no error").expect("a message")
    }

    /// Returns all remaining messages, and the error that follows them, if any.
    pub async fn read_to_end<T: Message + Default>(&mut self) -> (Vec<T>, Option<Value>) {
        let mut messages = Vec::new();
        let read = async {
            loop {
                match self.next().await {
                    Ok(Some(message)) => messages.push(message),
                    end => return end.err(),
                }
            }
        };
        let error = read.with_timeout("the end of the stream").await;
        (messages, error)
    }

    async fn read_more(&mut self) -> bool {
        let Some(frame) = self.body.frame().with_timeout("more of the stream").await else { return false };
        self.buffer.extend_from_slice(&frame.expect("an unbroken body").into_data().expect("no trailers"));
        true
    }

    pub async fn read_line(&mut self) -> String {
        let mut searched = 0;
        loop {
            if let Some(at) = self.buffer[searched..].iter().position(|byte| *byte == b'\n') {
                return str::from_utf8(&self.buffer.split_to(searched + at + 1)).expect("UTF-8").trim_end().to_owned();
            }
            searched = self.buffer.len();
            assert!(self.read_more().await, "the stream was cut off: {:?}", self.buffer);
        }
    }

    async fn read_event(&mut self) -> (bool, Vec<u8>) {
        let mut kind = String::new();
        loop {
            let line = self.read_line().await;
            let (name, value) = line.split_once(": ").expect("a field");
            match name {
                "" => {}
                "retry" => self.retry_ms = Some(value.parse().expect("milliseconds")),
                "id" => {
                    assert!(self.retry_ms.is_some_and(|ms| ms < 1_000), "a client must resume within a second");
                    self.last_id = Some(value.to_owned());
                }
                "event" => value.clone_into(&mut kind),
                "data" => {
                    assert_eq!(self.read_line().await, "", "each event has one line of data");
                    return match &*kind {
                        "" | "end" => (!kind.is_empty(), value.into()),
                        "error" => (true, format!(r#"{{"error":{value}}}"#).into()),
                        _ => panic!("an unknown event: {kind}"),
                    };
                }
                _ => panic!("an unknown field: {line}"),
            }
        }
    }

    async fn read_frame(&mut self) -> (bool, Vec<u8>) {
        let has_frame = |bytes: &[u8]| bytes.len() >= 5 && bytes.len() >= 5 + (&bytes[1..]).get_u32() as usize;
        while !has_frame(&self.buffer) {
            assert!(self.read_more().await, "the stream was cut off: {:?}", self.buffer);
        }
        let flags = self.buffer.get_u8();
        assert!([0, 2].contains(&flags), "responses are never compressed");
        let length = self.buffer.get_u32() as usize;
        (flags == 2, self.buffer.split_to(length).to_vec())
    }
}
