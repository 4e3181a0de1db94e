//! Tests that every paged call keeps its promises while the data changes between its pages: no row repeats, no row that
//! was there is skipped, and the order holds.
//!
//! `lists` has the table of calls, `room` makes the changes, and `past` invents enough hands for the fraud reports.

mod lists;
mod past;
mod room;

use std::collections::BTreeSet;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor};
use prost_types::Timestamp;
use razz_dealer::pb;
use serde_json::Value;
use support::codec::RawCodec;
use support::test_dealer::TestDb;
use tonic::transport::Channel;

use lists::{List, Order, Pages, all_lists};
use room::Room;

support::on_both_stores!(writes_between_pages_neither_repeat_nor_skip_nor_reorder_rows: slow);

const MAX_PAGE_SIZE: usize = 1000;
/// Each list is read in at least this many pages, unless it shrinks.
const MIN_PAGES: usize = 3;

fn paged_methods() -> Vec<MethodDescriptor> {
    let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("descriptors");
    let methods = pool.services().flat_map(|service| service.methods().collect::<Vec<_>>());
    methods.filter(|method| method.output().get_field_by_name("next_page_token").is_some()).collect()
}

/// Reads one list, a page at a time. Requests and responses have their JSON form.
struct Reader {
    list: List,
    method: MethodDescriptor,
    /// The whole list in one page, just before the first small page was read.
    before: Value,
    pages: Vec<Value>,
}

impl Reader {
    /// Reads the whole list, and then its first page.
    async fn begin(list: List, methods: &[MethodDescriptor], channel: &Channel) -> Reader {
        let method = methods.iter().find(|method| method.name() == list.method).expect(list.method).clone();
        let mut reader = Reader { list, method, before: Value::Null, pages: Vec::new() };

        reader.before = reader.fetch(channel, MAX_PAGE_SIZE, "").await;
        assert!(reader.rows(&reader.before).len() >= MIN_PAGES, "{}: too few rows: {}", reader.list, reader.before);
        reader.read_next_page(channel).await;
        reader
    }

    async fn fetch(&self, channel: &Channel, page_size: usize, page_token: &str) -> Value {
        let mut request = self.list.request.clone();
        request["pageSize"] = page_size.into();
        request["pageToken"] = page_token.into();
        let request = DynamicMessage::deserialize(self.method.input(), request).expect("a request").encode_to_vec();
        let path = format!("/{}/{}", self.method.parent_service().full_name(), self.method.name());

        let mut client = tonic::client::Grpc::new(channel.clone());
        client.ready().await.expect("a connection");
        let response = client.unary(tonic::Request::new(request), path.parse().expect("a path"), RawCodec).await;

        let bytes = response.unwrap_or_else(|status| panic!("{}: {status}", self.list)).into_inner();
        let page = DynamicMessage::decode(self.method.output(), &bytes[..]).expect("a response");
        let page = serde_json::to_value(page).expect("JSON");
        assert!(self.rows(&page).len() <= page_size, "{}: more than {page_size} rows: {page}", self.list);
        page
    }

    /// Returns the token of the next page, or `None` after the last page.
    fn next_token(&self) -> Option<&str> {
        self.pages.last().map_or(Some(""), |page| page["nextPageToken"].as_str())
    }

    /// Reads one more page, if there is one.
    async fn read_next_page(&mut self, channel: &Channel) {
        let Some(token) = self.next_token() else { return };
        assert!(self.pages.len() < 100, "{}: the pages never end", self.list);

        let page = self.fetch(channel, self.rows(&self.before).len() / MIN_PAGES, token).await;
        self.pages.push(page);
    }

    fn rows<'a>(&self, page: &'a Value) -> &'a [Value] {
        page[self.list.rows].as_array().map_or(&[], Vec::as_slice)
    }

    fn listed_rows(&self) -> Vec<Value> {
        self.pages.iter().flat_map(|page| self.rows(page)).cloned().collect()
    }

    fn keys(&self, rows: &[Value]) -> Vec<String> {
        let key = |row: &Value| self.list.key.split(' ').map(|field| row[field].to_string()).collect::<Vec<_>>();
        rows.iter().map(|row| key(row).join(" ")).collect()
    }

    /// Compares the pages with the whole list as it was before them, and as it is `after` them.
    fn assert_each_row_is_listed_once(&self, after: &Value) {
        let list = &self.list;
        assert_ne!(self.rows(&self.before), self.rows(after), "{list}: `Room::change` must change this list");
        let listed = self.keys(&self.listed_rows());
        let [before, after] = [&self.before, after].map(|whole| self.keys(self.rows(whole)));

        assert_eq!(listed.iter().collect::<BTreeSet<_>>().len(), listed.len(), "{list}: a row repeats: {listed:#?}");
        for key in common_keys(&before, &after) {
            assert!(listed.contains(key), "{list}: {key} is skipped: {listed:#?}");
        }
        for key in &listed {
            assert!(before.contains(key) || after.contains(key), "{list}: {key} does not belong to the list");
        }

        if list.pages == Pages::Current {
            for whole in [&before, &after] {
                assert_eq!(common_keys(&listed, whole), common_keys(whole, &listed), "{list}: the order differs");
            }
        }
    }

    fn assert_rows_are_sorted(&self) {
        let rows = self.listed_rows();
        let is_sorted = match self.list.order {
            Order::Ascending(field) => rows.iter().is_sorted_by_key(|row| sort_key(row, field)),
            Order::Descending(field) => rows.iter().rev().is_sorted_by_key(|row| sort_key(row, field)),
            Order::Stable => true,
        };
        assert!(is_sorted, "{}: the rows are not sorted: {rows:#?}", self.list);
    }

    /// Checks that no later change shows in any row or total.
    fn assert_pages_share_one_snapshot(&self) {
        let figures = |rows: &[Value]| rows.iter().map(|row| without(row, &["uncollectedRake"])).collect::<Vec<_>>();
        let totals = |page: &Value| without(page, &[self.list.rows, "nextPageToken", "uncollectedRake"]);

        assert_eq!(figures(&self.listed_rows()), figures(self.rows(&self.before)), "{}", self.list);
        for page in &self.pages {
            assert_eq!(totals(page), totals(&self.before), "{}", self.list);
        }
    }
}

/// Returns those of `keys` that `others` has too, in their order.
fn common_keys<'a>(keys: &'a [String], others: &[String]) -> Vec<&'a String> {
    keys.iter().filter(|key| others.contains(key)).collect()
}

fn without(message: &Value, fields: &[&str]) -> Value {
    let mut message = message.clone();
    message.as_object_mut().expect("a message").retain(|name, _| !fields.contains(&name.as_str()));
    message
}

#[derive(PartialEq, PartialOrd)]
enum SortKey {
    Number(f64),
    /// A time in whole milliseconds, which is how precisely SQLite stores it.
    Time(i64, i32),
    Text(String),
}

/// Reads the field at the path `field`. The JSON form omits a zero, and writes an `int64` as text.
fn sort_key(row: &Value, field: &str) -> SortKey {
    let Some(value) = row.pointer(&format!("/{field}")) else { return SortKey::Number(0.0) };
    let Some(text) = value.as_str() else { return SortKey::Number(value.as_f64().expect("a number")) };

    if let Ok(number) = text.parse() {
        SortKey::Number(number)
    } else if let Ok(time) = text.parse::<Timestamp>() {
        SortKey::Time(time.seconds, time.nanos / 1_000_000)
    } else {
        SortKey::Text(text.to_owned())
    }
}

#[test]
fn every_paged_call_is_in_the_table_of_lists() {
    let methods = paged_methods();

    let paged: BTreeSet<&str> = methods.iter().map(MethodDescriptor::name).collect();
    let tested: BTreeSet<&str> = all_lists("", "", 0).iter().map(|list| list.method).collect();

    assert_eq!(paged, tested);
}

async fn writes_between_pages_neither_repeat_nor_skip_nor_reorder_rows(db: &TestDb) {
    let mut room = Room::open(db).await;
    let methods = paged_methods();
    let mut channel = room.server.channel().await;
    let mut readers = Vec::new();
    for list in all_lists(&room.first_hand_id, &room.open_hand.hand_id, room.opened_at) {
        readers.push(Reader::begin(list, &methods, &channel).await);
    }

    // The second pages come from the same dealer, which may have cached a report. A new dealer serves the rest.
    for restarts in [false, true, false] {
        if restarts {
            drop(channel);
            room = room.restart_with_new_key().await;
            channel = room.server.channel().await;
        }
        room.change().await;
        for reader in &mut readers {
            reader.read_next_page(&channel).await;
        }
    }
    for reader in &mut readers {
        while reader.next_token().is_some() {
            reader.read_next_page(&channel).await;
        }
    }

    for reader in &readers {
        reader.assert_each_row_is_listed_once(&reader.fetch(&channel, MAX_PAGE_SIZE, "").await);
        reader.assert_rows_are_sorted();
        if reader.list.pages == Pages::Snapshot {
            reader.assert_pages_share_one_snapshot();
        }
    }
    drop(channel);
    room.server.stop().await;
}
