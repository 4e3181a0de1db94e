//! Binds a page token to the list that issued it.
//!
//! A token is a position, such as "after transfer 4". In another wallet or another order, that position would silently
//! skip rows. So each token ends with a hash of its request, without the fields that may change between pages.

use prost::Message;
use tonic::Response;

use super::fields::{BadRequest, invalid_field};
use crate::pb;
use crate::sha256::sha256;

/// The character between a token's position and its hash. No position contains it.
const SEPARATOR: char = '_';

/// The request for a page of a list.
pub trait ListRequest: Message + Clone {
    type Response;
    const NAME: &str;

    fn page_token(&mut self) -> &mut String;
    fn next_page_token(response: &mut Self::Response) -> &mut String;
    /// Clears the page token, the page size and the times.
    fn clear_changeable_fields(&mut self);
}

/// Issues the page tokens of one list.
pub struct PageTokens<T: ListRequest> {
    /// The hash of the list.
    hash: String,
    request: std::marker::PhantomData<fn(T)>,
}

impl<T: ListRequest> PageTokens<T> {
    /// Checks that the request's token belongs to the list that it asks for, and reduces the token to its position.
    pub fn check(request: &mut T) -> Result<PageTokens<T>, BadRequest> {
        let mut list = request.clone();
        list.clear_changeable_fields();
        let hash = hex::encode(&sha256(&[T::NAME.as_bytes(), &list.encode_to_vec()])[..8]);
        let token = request.page_token();
        if !token.is_empty() {
            let is_own = |(position, given): &(&str, &str)| !position.is_empty() && *given == hash;
            let Some((position, _)) = token.split_once(SEPARATOR).filter(is_own) else {
                let expected = "the next_page_token of the previous page of the same list. Between pages, only \
                                page_size and the start and end times may change";
                return Err(invalid_field("page_token", expected));
            };
            token.truncate(position.len());
        }
        Ok(PageTokens { hash, request: std::marker::PhantomData })
    }

    /// Turns a position into a token. An empty position marks the last page, and stays empty.
    pub fn issue(&self, position: String) -> String {
        if position.is_empty() { position } else { format!("{position}{SEPARATOR}{}", self.hash) }
    }

    /// Turns the position in a page's `next_page_token` into a token.
    pub fn issue_in(&self, mut page: Response<T::Response>) -> Response<T::Response> {
        let token = T::next_page_token(page.get_mut());
        *token = self.issue(std::mem::take(token));
        page
    }
}

/// Implements `ListRequest`. The brackets hold the paths of the request's times.
macro_rules! lists {
    ($($request:ident => $response:ident $([$($time:tt)+])*,)*) => {
        $(impl ListRequest for pb::$request {
            type Response = pb::$response;
            const NAME: &str = stringify!($request);

            fn page_token(&mut self) -> &mut String {
                &mut self.page_token
            }

            fn next_page_token(response: &mut pb::$response) -> &mut String {
                &mut response.next_page_token
            }

            fn clear_changeable_fields(&mut self) {
                self.page_token.clear();
                self.page_size = 0;
                $(self.$($time)+ = None;)*
            }
        })*
    };
}

lists! {
    GetHandRecordsRequest => GetHandRecordsResponse,
    GetPairReportRequest => GetPairReportResponse [start_time] [end_time],
    GetPeriodBooksRequest => GetPeriodBooksResponse [start_time] [end_time],
    GetRakeReportRequest => GetRakeReportResponse [start_time] [end_time],
    GetStatementRequest => GetStatementResponse [start_time] [end_time],
    ListBalancesRequest => ListBalancesResponse,
    ListCurrenciesRequest => ListCurrenciesResponse,
    ListDeckKeysRequest => ListDeckKeysResponse,
    ListDeckOpeningsRequest => ListDeckOpeningsResponse,
    ListHandsRequest => ListHandsResponse
        [filter.get_or_insert_default().start_time] [filter.get_or_insert_default().end_time],
    ListPaymentsRequest => ListPaymentsResponse [start_time] [end_time],
    ListQuickLossesRequest => ListQuickLossesResponse [start_time] [end_time],
    ListResultsRequest => ListResultsResponse [start_time] [end_time],
    ListSessionsRequest => ListSessionsResponse [start_time] [end_time],
    ListStaffRecordsRequest => ListStaffRecordsResponse,
    ListSuspiciousPairsRequest => ListSuspiciousPairsResponse [start_time] [end_time],
    ListTableChangesRequest => ListTableChangesResponse,
    ListTablesRequest => ListTablesResponse,
    ListTransfersRequest => ListTransfersResponse [start_time] [end_time],
    ListWalletsRequest => ListWalletsResponse,
}
