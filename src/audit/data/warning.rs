//! Defines the kinds of warning that an audit can give.

/// The kind of a warning. Each kind has a stable code in the API, and a row in `docs/audit/reconcile-reference.md`.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
#[non_exhaustive]
pub enum WarningKind {
    /// A record of a hand or a table was stored more than 5 seconds after its timestamp.
    RecordStoredLate,
    /// A transfer was stored more than 5 seconds after its timestamp, which can move it to a later day of the books.
    TransferStoredLate,
    /// A record of a hand or a table was stored before its timestamp or in the future, and other records show that the
    /// clock was set back.
    RecordMisdated,
    /// A transfer was stored before its timestamp or in the future, and other records show that the clock was set back.
    TransferMisdated,
    /// A record is more than 1 second older than the one before it.
    RecordOutOfOrder,
    /// The time of a staff record is out of order, or in the future.
    StaffRecordMisdated,
    /// A suspended player bought in, sat in, or was dealt in at a cash table.
    PlayInSuspension,
    /// A player withdrew chips during a suspension that blocks withdrawals.
    WithdrawalInSuspension,
    /// A hand was dealt while play was stopped.
    DealInStop,
    /// A player who had been away was timed out early.
    EarlyTimeout,
    /// The reports were not compared with the records.
    ReportsNotChecked,
    /// The staff records could not be read, so suspensions and stops of play were not checked.
    StaffRecordsNotChecked,
    /// The schema of the database was not checked, or only in part.
    SchemaNotChecked,
    /// The clocks of the tournaments were not checked.
    TournamentClocksNotChecked,
    /// None of the given verifier keys has signed the checkpoint that is stored in the database.
    CheckpointKeyUnknown,
}

/// An anomaly that may be fraud but may also be harmless, or a check that was not made.
#[derive(Clone, PartialEq, Eq, Debug)]
#[non_exhaustive]
pub struct AuditWarning {
    /// The kind of the warning. Unlike the text, it is stable. It converts into the API's [`crate::pb::WarningCode`].
    pub kind: WarningKind,
    /// A description for people.
    pub text: String,
}
