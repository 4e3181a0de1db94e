"""The rooms and the rows of `tests/bench/features`."""
