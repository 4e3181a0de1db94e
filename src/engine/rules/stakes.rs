//! The ante, bring-in and bet sizes of a table, and their validation (R5 to R7).

use super::Preset;
use crate::engine::values::chips::Chips;

/// The ante, bring-in and bet sizes of a fixed-limit table. The constructors ensure that the amounts satisfy R7.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Stakes {
    ante: Chips,
    bring_in: Chips,
    small_bet: Chips,
}

/// The error for stakes that violate R7.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub enum StakesError {
    /// `small_bet` is below 2, or so large that the big bet would exceed [`Chips::MAX`].
    #[error("small_bet is {0}; it must be from 2 to {max}", max = Chips::MAX.units() / 2)]
    SmallBet(Chips),
    /// The bring-in is zero, or is not below the small bet.
    #[error("bring_in is {bring_in}; it must be at least 1 and below small_bet, {small_bet}")]
    BringIn {
        /// The requested bring-in.
        bring_in: Chips,
        /// The requested small bet.
        small_bet: Chips,
    },
    /// The ante is not below the small bet.
    #[error("ante is {ante}; it must be at least 0 and below small_bet, {small_bet}")]
    Ante {
        /// The requested ante.
        ante: Chips,
        /// The requested small bet.
        small_bet: Chips,
    },
    /// No ante was specified, and the house rules have no default.
    #[error("ante is missing, and these house rules have no usual one; use 0 for no ante")]
    AnteMissing,
    /// No bring-in was specified, and the house rules have no default.
    #[error("bring_in is missing, and these house rules have no usual one")]
    BringInMissing,
}

impl Stakes {
    /// The lowest stakes that R7 allows.
    pub(in crate::engine) const LOWEST: Stakes =
        Stakes { ante: Chips::ZERO, bring_in: Chips::ONE, small_bet: Chips::ONE.double() };

    /// Creates stakes from the given amounts.
    ///
    /// # Errors
    /// Returns an error for the first invalid amount.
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

    /// Creates stakes, using the preset's default for a missing ante or bring-in. A default is a fraction of the small
    /// bet, rounded down, but at least 1 (R7).
    ///
    /// # Errors
    /// Fails like [`Stakes::new`], or if a missing amount has no default.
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

    /// The ante that every player posts before the deal (R6). It may be zero.
    pub const fn ante(&self) -> Chips {
        self.ante
    }

    /// The forced bet that opens third street (R7).
    pub const fn bring_in(&self) -> Chips {
        self.bring_in
    }

    /// The bet size on third and fourth street (R5).
    pub const fn small_bet(&self) -> Chips {
        self.small_bet
    }

    /// The bet size on fifth, sixth and seventh street, which is twice the small bet (R5).
    pub const fn big_bet(&self) -> Chips {
        self.small_bet.double()
    }
}
