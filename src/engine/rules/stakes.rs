//! Stakes (R5 to R7).

use super::super::values::chips::Chips;
use super::Preset;

/// The stakes of a fixed-limit table. They are always valid (R7).
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stakes {
    ante: Chips,
    bring_in: Chips,
    small_bet: Chips,
}

/// Why stakes are invalid (R7).
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum StakesError {
    /// `small_bet` is below 2, or so large that the big bet would exceed [`Chips::MAX`].
    #[error("small_bet is {0}; it must be from 2 to {max}", max = Chips::MAX.units() / 2)]
    SmallBet(Chips),
    /// The bring-in is not below the small bet, or nothing.
    #[error("bring_in is {bring_in}; it must be at least 1 and below small_bet, {small_bet}")]
    BringIn {
        /// As given.
        bring_in: Chips,
        /// As given.
        small_bet: Chips,
    },
    /// The ante is not below the small bet.
    #[error("ante is {ante}; it must be at least 0 and below small_bet, {small_bet}")]
    Ante {
        /// As given.
        ante: Chips,
        /// As given.
        small_bet: Chips,
    },
    /// No ante was given, and these house rules have no usual ante.
    #[error("ante is missing, and these house rules have no usual one; use 0 for no ante")]
    AnteMissing,
    /// No bring-in was given, and these house rules have no usual one.
    #[error("bring_in is missing, and these house rules have no usual one")]
    BringInMissing,
}

impl Stakes {
    /// The lowest that R7 allows.
    pub(in super::super) const LOWEST: Stakes =
        Stakes { ante: Chips::ZERO, bring_in: Chips::ONE, small_bet: Chips::ONE.double() };

    /// Stakes of these amounts.
    ///
    /// # Errors
    /// Names the first invalid amount.
    pub fn new(ante: Chips, bring_in: Chips, small_bet: Chips) -> Result<Stakes, StakesError> {
        if small_bet.units() < 2 || small_bet.units() > Chips::MAX.units() / 2 {
            return Err(StakesError::SmallBet(small_bet));
        }
        if bring_in.is_zero() || bring_in >= small_bet {
            return Err(StakesError::BringIn { bring_in, small_bet });
        }
        if ante >= small_bet {
            return Err(StakesError::Ante { ante, small_bet });
        }
        Ok(Stakes { ante, bring_in, small_bet })
    }

    /// Stakes with the usual amounts of a preset for those that are not given: a share of the small bet, rounded down,
    /// but at least 1 (R7).
    ///
    /// # Errors
    /// As [`Stakes::new`], and if an amount is missing that has no usual value.
    pub fn with_shares(
        preset: Option<Preset>,
        ante: Option<Chips>,
        bring_in: Option<Chips>,
        small_bet: Chips,
    ) -> Result<Stakes, StakesError> {
        let of_small_bet = |parts: Option<i64>| {
            let parts = Chips::new(parts?)?;
            Some(Ord::max(small_bet.share(Chips::ONE, parts), Chips::ONE))
        };
        let ante = ante.or_else(|| of_small_bet(preset?.ante_divisor())).ok_or(StakesError::AnteMissing)?;
        let bring_in =
            bring_in.or_else(|| of_small_bet(preset?.bring_in_divisor())).ok_or(StakesError::BringInMissing)?;
        Stakes::new(ante, bring_in, small_bet)
    }

    /// Posted by every player before the deal (R6). May be zero.
    pub const fn ante(&self) -> Chips {
        self.ante
    }

    /// Posted by the opener of third street (R7).
    pub const fn bring_in(&self) -> Chips {
        self.bring_in
    }

    /// The bet of third and fourth street (R5).
    pub const fn small_bet(&self) -> Chips {
        self.small_bet
    }

    /// The bet of fifth, sixth and seventh street: twice the small bet (R5).
    pub const fn big_bet(&self) -> Chips {
        self.small_bet.double()
    }
}
