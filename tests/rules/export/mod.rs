//! Tests of the export formats that other programs read.

mod phh;
mod pokerstars;
