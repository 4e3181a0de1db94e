//! Tests for killed dealers, and for databases that are slow, unreachable or replaced.

mod availability;
mod copies;
mod crash;
mod false_holds;
mod lost_list;
mod outage;
mod recover;
mod serving;
mod storage;
