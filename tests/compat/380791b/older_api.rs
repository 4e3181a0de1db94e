// Checks of older releases that the newest api.rs does not imply, written by tests/compat/freeze.
const _: () = { fn f(x: &razz_dealer::cli::verify::Unreadable) { match *x { razz_dealer::cli::verify::Unreadable { .. } => {  } } } };
const _: () = { fn f(x: razz_dealer::cli::verify::Unreadable) -> impl Clone + Eq + PartialEq + Send + Sync + Unpin + std::error::Error + std::fmt::Debug + std::fmt::Display { x } };
