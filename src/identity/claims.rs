//! Reads the token claims that differ between identity providers.

use serde_json::{Map, Value};

use super::Role;

/// Specifies which claims hold a token's roles, and which client IDs are accepted in a token that has no `aud` claim.
#[derive(Clone, Debug)]
pub struct ClaimRules {
    /// The names or dotted paths of the claims that hold roles. Never empty.
    role_claims: Vec<String>,
    client_ids: Vec<String>,
}

impl Default for ClaimRules {
    fn default() -> ClaimRules {
        ClaimRules::new(&[], &[])
    }
}

impl ClaimRules {
    /// Creates the rules. Empty values are ignored, because scripts often pass unset variables.
    pub fn new(role_claims: &[String], client_ids: &[String]) -> ClaimRules {
        let given = |values: &[String]| -> Vec<String> {
            values.iter().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty()).collect()
        };
        let role_claims = given(role_claims);
        ClaimRules {
            role_claims: if role_claims.is_empty() { vec!["roles".to_owned()] } else { role_claims },
            client_ids: given(client_ids),
        }
    }

    /// Formats the names of the role claims for an error message.
    pub(super) fn describe_role_claims(&self) -> String {
        format!("`{}`", self.role_claims.join("` or `"))
    }

    pub(super) fn accepts_client(&self, id: &str) -> bool {
        self.client_ids.iter().any(|known| known == id)
    }

    /// Returns the roles that a token grants for this service, or `None` if the token has none of the role claims.
    /// Unknown roles are ignored, because other services may use the same token.
    pub(super) fn granted_roles(&self, claims: &Map<String, Value>, audience: &str) -> Option<Vec<Role>> {
        let lists: Vec<_> =
            self.role_claims.iter().filter_map(|claim| parse_role_names(find_claim(claims, claim)?)).collect();
        let mut roles = Vec::new();
        for name in lists.iter().flatten() {
            // Cognito prefixes a scope with the name of its API, as in `razz-dealer/platform`.
            let scope = name.strip_prefix(audience).and_then(|rest| rest.strip_prefix('/'));
            let role = Role::named(scope.unwrap_or(name)).filter(|role| !roles.contains(role));
            roles.extend(role);
        }
        (!lists.is_empty()).then_some(roles)
    }
}

/// Looks up a claim by its exact name, or else as a dotted path into nested objects. A key on the path may itself
/// contain dots, so longer keys are tried first.
fn find_claim<'a>(object: &'a Map<String, Value>, path: &str) -> Option<&'a Value> {
    if let Some(value) = object.get(path) {
        return Some(value);
    }
    path.rmatch_indices('.').find_map(|(dot, _)| {
        let nested = object.get(&path[..dot])?.as_object()?;
        find_claim(nested, &path[dot + 1..])
    })
}

/// Returns the names in a JSON array, or in a space-separated string such as `scope`.
fn parse_role_names(value: &Value) -> Option<Vec<&str>> {
    match value {
        Value::Array(list) => Some(list.iter().filter_map(Value::as_str).collect()),
        Value::String(text) => Some(text.split(' ').collect()),
        _ => None,
    }
}
