//! Validates several fields of a request together, so that one error reports all invalid fields.

pub(crate) use crate::dealer::InvalidFields as BadRequest;

/// Returns the error for one invalid field, given its path in the request and a description of the expected value.
pub(super) fn invalid_field(field: &str, expected: impl Into<String>) -> BadRequest {
    BadRequest::one(field, expected)
}

/// A tuple of field validation results that can be combined into one result.
pub trait ValidateAll {
    /// The tuple of validated values.
    type Values;

    /// Returns the values if every field is valid.
    ///
    /// # Errors
    /// [`BadRequest`] with every invalid field.
    fn all(self) -> Result<Self::Values, BadRequest>;
}

macro_rules! all {
    ($($value:ident)+) => {
        impl<$($value),+> ValidateAll for ($(Result<$value, BadRequest>,)+) {
            type Values = ($($value,)+);

            #[allow(non_snake_case, reason = "each value is named like its type")]
            fn all(self) -> Result<Self::Values, BadRequest> {
                let ($($value,)+) = self;
                let mut invalid_field = BadRequest::default();
                $(let $value = $value.map_err(|error| invalid_field.fields.extend(error.fields));)+
                match ($($value,)+) {
                    ($(Ok($value),)+) => Ok(($($value,)+)),
                    _ => Err(invalid_field),
                }
            }
        }
    };
}

all! { A B }
all! { A B C }
all! { A B C D }
all! { A B C D E }
all! { A B C D E F }
all! { A B C D E F G }
all! { A B C D E F G H }
all! { A B C D E F G H I }
all! { A B C D E F G H I J }
all! { A B C D E F G H I J K }
