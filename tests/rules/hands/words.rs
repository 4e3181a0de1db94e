//! Reads a statement word by word.

use razz_dealer::internal::engine::{Card, Chips, Seat};

/// The unread words of a statement.
pub struct Words<'a> {
    rest: std::iter::Peekable<std::str::SplitWhitespace<'a>>,
}

impl<'a> Words<'a> {
    pub fn new(text: &'a str) -> Words<'a> {
        Words { rest: text.split_whitespace().peekable() }
    }

    pub fn next(&mut self) -> Option<&'a str> {
        self.rest.next()
    }

    pub fn peek(&mut self) -> Option<&'a str> {
        self.rest.peek().copied()
    }

    fn require_next(&mut self, what: &str) -> Result<&'a str, String> {
        self.next().ok_or_else(|| format!("{what} is missing"))
    }

    /// Consumes the next word, which must be `wanted`.
    pub fn expect_word(&mut self, wanted: &str) -> Result<(), String> {
        let found = self.require_next(wanted)?;
        if found == wanted { Ok(()) } else { Err(format!("`{wanted}` is expected, not `{found}`")) }
    }

    /// Consumes the next word if it is `wanted`, and returns whether it did.
    pub fn consume_if(&mut self, wanted: &str) -> bool {
        let is_next = self.peek() == Some(wanted);
        if is_next {
            self.next();
        }
        is_next
    }

    pub fn number(&mut self) -> Result<u64, String> {
        let word = self.require_next("a number")?;
        word.parse().map_err(|_| format!("`{word}` is no number"))
    }

    pub fn chips(&mut self) -> Result<Chips, String> {
        let word = self.require_next("an amount")?;
        word.parse().ok().and_then(Chips::new).ok_or_else(|| format!("`{word}` is no amount of chips"))
    }

    pub fn seat(&mut self) -> Result<Seat, String> {
        let word = self.require_next("a seat")?;
        word.parse().ok().and_then(Seat::new).ok_or_else(|| format!("`{word}` is no seat"))
    }

    /// Parses the remaining words as seats. `none` means an empty list.
    pub fn seats(&mut self) -> Result<Vec<Seat>, String> {
        let mut seats = Vec::new();
        if self.consume_if("none") {
            self.expect_end()?;
            return Ok(seats);
        }
        while self.peek().is_some() {
            seats.push(self.seat()?);
        }
        if seats.is_empty() { Err("a seat, or `none`, is missing".to_owned()) } else { Ok(seats) }
    }

    /// Parses the remaining words as pairs of seat and amount. `none` means an empty list.
    pub fn seat_amounts(&mut self) -> Result<Vec<(Seat, Chips)>, String> {
        let mut pairs = Vec::new();
        if self.consume_if("none") {
            self.expect_end()?;
            return Ok(pairs);
        }
        while self.peek().is_some() {
            pairs.push((self.seat()?, self.chips()?));
        }
        if pairs.is_empty() { Err("a seat with an amount, or `none`, is missing".to_owned()) } else { Ok(pairs) }
    }

    /// Parses the remaining words as cards. `??` means any card.
    pub fn cards(&mut self) -> Result<Vec<Option<Card>>, String> {
        let mut cards = Vec::new();
        while let Some(word) = self.next() {
            cards.push(if word == "??" { None } else { Some(parse_card(word)?) });
        }
        Ok(cards)
    }

    /// Checks that no word is left.
    pub fn expect_end(&mut self) -> Result<(), String> {
        self.next().map_or(Ok(()), |more| Err(format!("nothing is expected after this, not `{more}`")))
    }
}

/// Parses one card.
pub fn parse_card(word: &str) -> Result<Card, String> {
    word.parse().map_err(|error| format!("`{word}`: {error}"))
}

/// Returns the text between the first and the last quotation mark.
pub fn quoted_text(text: &str) -> Result<&str, String> {
    let (first, last) = (text.find('"'), text.rfind('"'));
    let between = first.zip(last).and_then(|(first, last)| text.get(first + 1..last));
    between.ok_or_else(|| "a text in quotation marks is missing".to_owned())
}
