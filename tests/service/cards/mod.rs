//! Tests promises 3 and 4: hidden cards stay hidden, and every deal can be proved.

mod cut;
mod deals;
mod entropy;
mod keys;
mod leaks;
mod missing_key;
mod rotation;
mod sealed;
mod table_manager;
