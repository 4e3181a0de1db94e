//! Implements `WalletService`: payments, balances, transfers and rake collection.

use std::ops::RangeBounds;
use std::sync::Arc;

use tonic::{Request, Response, Status};
use tonic_types::{ErrorDetails, StatusExt};

use super::lists::{authorise_list, convert_in_chunks};
use crate::dealer::{Dealer, DealerError, Payment, RequestContext, WalletResponse, run_to_completion};
use crate::engine::{Currency, PlayerId, TableCommand, TableEvent};
use crate::grpc::access;
use crate::grpc::convert::{self, InternalPayment, TransferPageQuery, ValidateAll};
use crate::grpc::status::{DOMAIN, role_missing, wallet_changed};
use crate::identity::Role;
use crate::ledger::{HOUSE, Purpose, Seq, Transfer, WalletKey};
use crate::pb;
use crate::pb::wallet_service_server::WalletService;
use crate::record::WalletRecord;
use crate::store::{StoredTransfer, TransferQuery, TransferScope};

pub(super) struct WalletApi(pub Arc<Dealer>);

/// A page of transfers, with the result of converting each one to an API message.
struct ConvertedPage {
    stored: Vec<StoredTransfer>,
    converted: Vec<Result<pb::Transfer, DealerError>>,
    next_token: Option<String>,
}

/// The parts of the response to a payment.
pub(super) struct BookedPayment {
    pub wallet: Option<pb::Wallet>,
    pub transfer: Option<pb::Transfer>,
    pub booked_by_another_caller: bool,
}

/// Reads back the payment that `caller` has made or repeated.
pub(super) async fn read_booked_payment(
    dealer: &Dealer,
    Payment { wallet, record }: Payment,
    caller: &str,
) -> Result<BookedPayment, Status> {
    let record = record.ok_or_else(|| wallet_changed(&wallet))?;
    // Read the transfer back, because its time is the one at which the database stored it.
    let booked = dealer.booked_transfer(&wallet.key, record).await.and_then(|booked| {
        Ok((convert::transfer_to_proto(&booked)?, WalletRecord::decode(&booked.stored.record.bytes)?.origin))
    });
    let (transfer, origin) = booked.map_err(DealerError::after_commit)?;

    // This stays a success. It may be another server's retry, which would pay twice if it took a rejection as final.
    let booked_by_another_caller = origin.caller != caller;
    if booked_by_another_caller {
        tracing::warn!(
            player = transfer.player_id,
            request_id = origin.request_id,
            first_caller = origin.caller,
            caller,
            "another caller had already booked this payment, so no chips were moved"
        );
    }
    let wallet = Some(convert::wallet_to_proto(&wallet));
    Ok(BookedPayment { wallet, transfer: Some(transfer), booked_by_another_caller })
}

impl WalletApi {
    async fn run_payment(
        &self,
        (context, transfer, expected_seq): (RequestContext, Transfer, Option<Seq>),
    ) -> Result<BookedPayment, Status> {
        let (dealer, caller) = (Arc::clone(&self.0), context.caller.clone());
        let payment = run_to_completion(async move { dealer.pay(&transfer, expected_seq, &context).await }).await?;
        read_booked_payment(&self.0, payment, &caller).await
    }

    async fn fill_in_actors(&self, transfers: &mut [pb::Transfer], stored: &[StoredTransfer]) -> Result<(), Status> {
        for (transfer, actor) in transfers.iter_mut().zip(self.0.attribute_transfers(stored).await?) {
            transfer.actor = Some(convert::actor_to_proto(&actor));
        }
        Ok(())
    }

    /// Reads a page that ends before the first damaged transfer, so that a client never misses one without noticing.
    /// If the page begins with a damaged transfer, reads it alone, so that the next page token skips exactly that one.
    async fn read_page_up_to_damage(
        &self,
        request: &pb::ListTransfersRequest,
        mut query: TransferPageQuery,
        mut size: u32,
    ) -> Result<ConvertedPage, Status> {
        loop {
            let (stored, next_token) = self.read_transfer_page(query, size).await?;
            let converted = convert_in_chunks(&stored, convert::transfer_to_proto).await;
            match first_error_index(&converted) {
                Some(intact_count) if stored.len() > 1 => {
                    query = convert::parse_transfer_page(request)?;
                    size = intact_count.max(1);
                }
                _ => return Ok(ConvertedPage { stored, converted, next_token }),
            }
        }
    }

    /// Returns a page of transfers and the token of the next page.
    async fn read_transfer_page(
        &self,
        list: TransferPageQuery,
        size: u32,
    ) -> Result<(Vec<StoredTransfer>, Option<String>), DealerError> {
        match list {
            TransferPageQuery::InCurrency { query, currency, after } => {
                self.read_page_in_currency(query, currency, after, size).await
            }
            TransferPageQuery::OfOwner { query, after } => {
                let (transfers, next) = self.0.transfers_in_all_currencies(&query, after.as_ref(), size).await?;
                Ok((transfers, next.as_ref().map(convert::encode_transfer_cursor)))
            }
            TransferPageQuery::Payment { wallet, id, period } => {
                let found = self.0.find_payment(&wallet, id.as_str()).await?;
                let in_period = found.filter(|found| period.contains(&found.stored.stored_at));
                Ok((Vec::from_iter(in_period), None))
            }
        }
    }

    /// Returns a page of the transfers in one currency, and the token of the next page.
    async fn read_page_in_currency(
        &self,
        mut query: TransferQuery,
        mut currency: Currency,
        after: Option<Seq>,
        size: u32,
    ) -> Result<(Vec<StoredTransfer>, Option<String>), DealerError> {
        // When filtering by table, use the table's currency. If the request specifies a different currency, no
        // transfers match.
        if let TransferScope::Table(table) | TransferScope::Wallet { table: Some(table), .. } = query.of {
            match self.0.currency_of_transfers(table).await? {
                Some(table_currency) if currency.is_default() || currency == table_currency => {
                    currency = table_currency;
                }
                _ => return Ok((Vec::new(), None)),
            }
        }

        if let TransferScope::Wallet { key, .. } = &mut query.of {
            *key = WalletKey::new(&key.owner(), &currency);
        }

        let page = self.0.transfers(&query, after, size).await?;
        Ok((page.transfers, page.next.map(convert::encode_transfer_token)))
    }
}

/// Parses the request of an internal payment, whose `type` must be one of two purposes.
macro_rules! parse_internal_payment {
    ($request:ident, $one:ident, $other:ident) => {{
        let (player_id, currency, reference) = (&$request.player_id, &$request.currency, &$request.reference);
        let fields =
            InternalPayment { player_id, amount: $request.amount, kind: $request.r#type(), currency, reference };
        convert::parse_internal_payment(&fields, [Purpose::$one, Purpose::$other])
    }};
}

#[tonic::async_trait]
impl WalletService for WalletApi {
    async fn deposit(&self, request: Request<pb::DepositRequest>) -> Result<Response<pb::DepositResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let payment = (context, convert::parse_deposit(&request), convert::parse_wallet_seq(request.expected_seq));
        let BookedPayment { wallet, transfer, booked_by_another_caller } = self.run_payment(payment.all()?).await?;
        Ok(Response::new(pb::DepositResponse { wallet, transfer, booked_by_another_caller }))
    }

    async fn withdraw(&self, request: Request<pb::WithdrawRequest>) -> Result<Response<pb::WithdrawResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let payment = (context, convert::parse_withdrawal(&request), convert::parse_wallet_seq(request.expected_seq));
        let BookedPayment { wallet, transfer, booked_by_another_caller } = self.run_payment(payment.all()?).await?;
        Ok(Response::new(pb::WithdrawResponse { wallet, transfer, booked_by_another_caller }))
    }

    async fn pay_from_house(
        &self,
        request: Request<pb::PayFromHouseRequest>,
    ) -> Result<Response<pb::PayFromHouseResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let transfer = parse_internal_payment!(request, Bonus, Refund);
        let payment = (context, transfer, convert::parse_wallet_seq(None));
        let BookedPayment { wallet, transfer, booked_by_another_caller } = self.run_payment(payment.all()?).await?;
        Ok(Response::new(pb::PayFromHouseResponse { wallet, transfer, booked_by_another_caller }))
    }

    async fn pay_to_house(
        &self,
        request: Request<pb::PayToHouseRequest>,
    ) -> Result<Response<pb::PayToHouseResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let transfer = parse_internal_payment!(request, Fee, Correction);
        let payment = (context, transfer, convert::parse_wallet_seq(request.expected_seq));
        let BookedPayment { wallet, transfer, booked_by_another_caller } = self.run_payment(payment.all()?).await?;
        Ok(Response::new(pb::PayToHouseResponse { wallet, transfer, booked_by_another_caller }))
    }

    async fn pay_into_pool(
        &self,
        request: Request<pb::PayIntoPoolRequest>,
    ) -> Result<Response<pb::PayIntoPoolResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let transfer = parse_internal_payment!(request, Entry, Guarantee);
        let payment = (context, transfer, convert::parse_wallet_seq(request.expected_seq));
        let BookedPayment { wallet, transfer, booked_by_another_caller } = self.run_payment(payment.all()?).await?;
        Ok(Response::new(pb::PayIntoPoolResponse { wallet, transfer, booked_by_another_caller }))
    }

    async fn pay_from_pool(
        &self,
        request: Request<pb::PayFromPoolRequest>,
    ) -> Result<Response<pb::PayFromPoolResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let context = requester.build_request_context(&request.request_id);
        let transfer = parse_internal_payment!(request, Prize, ReturnedEntry);
        let payment = (context, transfer, convert::parse_wallet_seq(None));
        let BookedPayment { wallet, transfer, booked_by_another_caller } = self.run_payment(payment.all()?).await?;
        Ok(Response::new(pb::PayFromPoolResponse { wallet, transfer, booked_by_another_caller }))
    }

    async fn get_wallet(
        &self,
        request: Request<pb::GetWalletRequest>,
    ) -> Result<Response<pb::GetWalletResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let wallet = self.0.wallet(&convert::parse_wallet_key(&request)?).await?;
        Ok(Response::new(pb::GetWalletResponse { wallet: Some(convert::wallet_to_proto(&wallet)) }))
    }

    async fn list_wallets(
        &self,
        request: Request<pb::ListWalletsRequest>,
    ) -> Result<Response<pb::ListWalletsResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let (filter, after, size) = (
            convert::parse_wallet_filter(&request),
            convert::decode_wallet_token(&request.page_token),
            convert::parse_page_size(request.page_size),
        )
            .all()?;
        let (wallets, next) = self.0.wallets(&filter, after.as_ref(), size).await?;
        let wallets = convert_in_chunks(&wallets, convert::wallet_to_proto).await;
        let next_page_token = tokens.issue(next.as_ref().map_or_default(convert::encode_wallet_token));
        Ok(Response::new(pb::ListWalletsResponse { wallets, next_page_token }))
    }

    async fn list_currencies(
        &self,
        request: Request<pb::ListCurrenciesRequest>,
    ) -> Result<Response<pb::ListCurrenciesResponse>, Status> {
        let (_, request, tokens) = authorise_list(request)?;
        let query = convert::books::parse_currencies_query(&request)?;
        let found = self.0.currencies(query.owner.as_ref(), query.only.as_ref()).await?;
        Ok(tokens.issue_in(Response::new(convert::books::currencies_response(&query, &found))))
    }

    async fn list_transfers(
        &self,
        request: Request<pb::ListTransfersRequest>,
    ) -> Result<Response<pb::ListTransfersResponse>, Status> {
        let (requester, request, tokens) = authorise_list(request)?;
        let (query, size) =
            (convert::parse_transfer_page(&request), convert::parse_page_size(request.page_size)).all()?;
        let ConvertedPage { stored, converted, next_token } =
            self.read_page_up_to_damage(&request, query, size).await?;

        // Either all transfers are intact, or the page consists of one damaged transfer.
        let next_page_token = tokens.issue(next_token.unwrap_or_default());
        let mut transfers: Vec<pb::Transfer> = match (converted.into_iter().collect(), stored.first()) {
            (Ok(transfers), _) => transfers,
            (Err(DealerError::Corrupt(why)), Some(damaged)) => {
                return Err(damaged_transfer_status(damaged, &why, next_page_token));
            }
            (Err(error), _) => return Err(Status::from(error)),
        };

        if requester.can_see_actors() {
            self.fill_in_actors(&mut transfers, &stored).await?;
        }
        Ok(Response::new(pb::ListTransfersResponse { transfers, next_page_token }))
    }

    async fn list_payments(
        &self,
        request: Request<pb::ListPaymentsRequest>,
    ) -> Result<Response<pb::ListPaymentsResponse>, Status> {
        let (requester, request, tokens) = authorise_list(request)?;
        let caller = Some(request.caller_name.as_str()).filter(|name| !name.is_empty());
        if caller.is_some() && !requester.can_see_actors() {
            let message = "filtering by caller needs the role auditor or operator".to_owned();
            return Err(role_missing(&[Role::Auditor, Role::Operator], message));
        }
        let ((query, after), size) =
            (convert::parse_payment_page(&request), convert::parse_page_size(request.page_size)).all()?;

        let page = self.0.payments(&query, caller, after.as_ref(), size).await?;
        let converted = convert_in_chunks(&page.payments, convert::transfer_to_proto).await;
        let mut payments = converted.into_iter().collect::<Result<Vec<_>, _>>()?;
        if requester.can_see_actors() {
            self.fill_in_actors(&mut payments, &page.payments).await?;
        }

        let next_page_token = tokens.issue(page.next.as_ref().map_or_default(convert::encode_transfer_cursor));
        Ok(Response::new(pb::ListPaymentsResponse { payments, next_page_token, damaged_records: page.damaged }))
    }

    async fn collect_rake(
        &self,
        request: Request<pb::CollectRakeRequest>,
    ) -> Result<Response<pb::CollectRakeResponse>, Status> {
        let (requester, request) = access::authorise(request)?;
        let (context, table) =
            (requester.build_request_context(&request.request_id), convert::parse_table_id(&request.table_id)).all()?;

        let dealer = Arc::clone(&self.0);
        let collected =
            run_to_completion(async move { dealer.change_table(table, TableCommand::CollectRake, &context).await })
                .await?;

        let amount = match collected.event {
            Some(TableEvent::RakeCollected { chips }) => chips.units(),
            _ => 0,
        };
        let currency = &collected.table.state.settings.currency;
        let wallet = match PlayerId::new(HOUSE).map(|house| WalletKey::new(&house, currency)) {
            Some(house) => Some(convert::wallet_to_proto(&read_wallet_after_commit(&self.0, &house).await?)),
            None => None,
        };
        Ok(Response::new(pb::CollectRakeResponse { amount, wallet }))
    }
}

fn first_error_index<T, E>(results: &[Result<T, E>]) -> Option<u32> {
    (0_u32..).zip(results).find_map(|(index, result)| result.is_err().then_some(index))
}

/// Returns the error for an unreadable transfer. Its metadata has a page token with which the client can skip that
/// transfer.
fn damaged_transfer_status(transfer: &StoredTransfer, why: &str, next_page_token: String) -> Status {
    let wallet = transfer.transfer.wallet();
    let seq = transfer.stored.record.seq.0;
    let cause = Status::from(DealerError::Corrupt(format!("transfer {seq} of the wallet {wallet}: {why}")));
    let metadata = [("nextPageToken".to_owned(), next_page_token)];
    let details = ErrorDetails::with_error_info(pb::ErrorReason::RecordDamaged.name(), DOMAIN, metadata);
    Status::with_error_details_and_metadata(cause.code(), cause.message(), details, cause.metadata().clone())
}

/// Reads a wallet after a command has moved its chips. If the read fails, the error says that the command was
/// committed.
pub(super) async fn read_wallet_after_commit(
    dealer: &Dealer,
    wallet: &WalletKey,
) -> Result<WalletResponse, DealerError> {
    dealer.wallet(wallet).await.map_err(DealerError::after_commit)
}
