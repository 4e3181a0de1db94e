//! A minimal Rust lexer for the dependency rules. It extracts a file's paths, identifiers and string literals.

/// A source file without its comments: tokens with their line numbers, and string literals in a separate list.
pub struct Source {
    tokens: Vec<(usize, String)>,
    /// The string literals, each with the number of the line where it begins.
    pub texts: Vec<(usize, String)>,
}

impl Source {
    /// Splits a source file into tokens and string literals.
    pub fn read(text: &str) -> Source {
        let chars: Vec<char> = text.chars().collect();
        let mut source = Source { tokens: Vec::new(), texts: Vec::new() };
        let mut at = 0;
        let mut line = 1;
        while at < chars.len() {
            let rest = &chars[at..];
            let word = rest.iter().take_while(|c| c.is_alphanumeric() || **c == '_').count();
            let taken = if rest.starts_with(&['/', '/']) {
                rest.iter().take_while(|c| **c != '\n').count()
            } else if rest.starts_with(&['/', '*']) {
                block_comment_length(rest)
            } else if let Some((open, inside, close)) = string_literal_lengths(rest) {
                source.texts.push((line, rest[open..open + inside].iter().collect()));
                open + inside + close
            } else if rest[0] == '\'' {
                char_literal_length(rest)
            } else if word > 0 {
                source.tokens.push((line, rest[..word].iter().collect()));
                word
            } else if rest.starts_with(&[':', ':']) {
                source.tokens.push((line, "::".to_owned()));
                2
            } else {
                if !rest[0].is_whitespace() {
                    source.tokens.push((line, rest[0].to_string()));
                }
                1
            };

            line += rest[..taken].iter().filter(|c| **c == '\n').count();
            at += taken;
        }
        source
    }

    fn token(&self, at: usize) -> &str {
        self.tokens.get(at).map_or("", |(_, token)| token)
    }

    /// Returns the path segment at `at`. For a group in braces, returns the first segment of each of its paths.
    fn first_segments(&self, at: usize) -> Vec<(usize, &str)> {
        let head = |at: usize| (self.tokens.get(at).map_or(0, |(line, _)| *line), self.token(at));
        if self.token(at) != "{" {
            return vec![head(at)];
        }

        let mut heads = Vec::new();
        let mut depth = 0;
        for here in at..self.tokens.len() {
            match self.token(here) {
                "{" => depth += 1,
                "}" => depth -= 1,
                _ => {}
            }
            if depth == 0 {
                break;
            }
            if depth == 1 && ["{", ","].contains(&self.token(here)) && self.token(here + 1) != "}" {
                heads.push(head(here + 1));
            }
        }
        heads
    }

    /// Returns the top-level modules that a file uses. `file_depth` is the depth of the file's own module. Code that
    /// could hide such a use is returned as `the whole crate`: an alias of the crate, or `super` inside a group.
    pub fn modules_used(&self, file_depth: usize) -> Vec<(usize, &str)> {
        let mut named = Vec::new();
        let mut braces = Vec::new();
        let mut in_use = false;
        for (at, (line, token)) in self.tokens.iter().enumerate() {
            let before = |back: usize| at.checked_sub(back).map_or("", |at| self.token(at));
            match token.as_str() {
                "{" => braces.push(before(2) == "mod"),
                "}" => drop(braces.pop()),
                "use" => in_use = true,
                ";" => in_use = false,
                "crate" if self.token(at + 1) == "::" => named.extend(self.first_segments(at + 2)),
                "crate" if before(2) != "pub" => named.push((*line, "the whole crate")),
                "razz_dealer" => named.push((*line, "the whole crate")),
                "super" if in_use && ["{", ","].contains(&before(1)) => named.push((*line, "the whole crate")),
                "super" if before(1) != "::" || before(2) == "self" => {
                    let depth = file_depth + braces.iter().filter(|of_module| **of_module).count();
                    let ups = (at..self.tokens.len()).step_by(2).take_while(|up| self.token(*up) == "super").count();
                    let after = at + 2 * ups;
                    if ups >= depth && self.token(after - 1) == "::" {
                        named.extend(self.first_segments(after));
                    } else if ups >= depth && before(2) != "pub" {
                        named.push((*line, "the whole crate"));
                    }
                }
                _ => {}
            }
        }
        named
    }

    /// Returns all paths that begin with `crate` or `super` as absolute paths, with groups expanded. `module` is the
    /// path of the file's own module.
    pub fn paths(&self, module: &[&str]) -> Vec<(usize, Vec<String>)> {
        let mut paths = Vec::new();
        let mut braces = Vec::new();
        for at in 0..self.tokens.len() {
            let before = |back: usize| at.checked_sub(back).map_or("", |at| self.token(at));
            match self.token(at) {
                "{" => braces.push((before(2) == "mod").then(|| before(1))),
                "}" => drop(braces.pop()),
                "crate" | "super" if self.token(at + 1) == "::" && (before(1) != "::" || before(2) == "self") => {
                    let here = module.iter().chain(braces.iter().flatten()).map(ToString::to_string).collect();
                    self.expand(at, here, &mut paths);
                }
                _ => {}
            }
        }
        paths
    }

    /// Adds the paths of the use tree that begins at `at`, and returns where it ends.
    fn expand(&self, mut at: usize, mut path: Vec<String>, paths: &mut Vec<(usize, Vec<String>)>) -> usize {
        match self.token(at) {
            "{" => {
                while ["{", ","].contains(&self.token(at)) && self.token(at + 1) != "}" {
                    at = self.expand(at + 1, path.clone(), paths);
                }
                return at + if self.token(at) == "}" { 1 } else { 2 };
            }
            "crate" => path.clear(),
            "super" => drop(path.pop()),
            name => path.push(name.to_owned()),
        }
        if self.token(at + 1) == "::" {
            return self.expand(at + 2, path, paths);
        }
        paths.push((self.tokens[at].0, path));
        at + if self.token(at + 1) == "as" { 3 } else { 1 }
    }

    /// Returns the first line that uses `word`, which is an identifier, a prefix followed by `*`, or a module of `std`.
    pub fn first_use(&self, word: &str) -> Option<usize> {
        if let Some(module) = word.strip_prefix("std::") {
            let paths = (0..self.tokens.len()).filter(|at| self.token(*at) == "std" && self.token(at + 1) == "::");
            return paths
                .flat_map(|at| self.first_segments(at + 2))
                .find(|(_, head)| *head == module)
                .map(|(line, _)| line);
        }

        let fits = |token: &str| match word.strip_suffix('*') {
            Some(start) => token.starts_with(start),
            // A number literal may end in its type, as in 1f64.
            None => token == word || (token.starts_with(|c: char| c.is_ascii_digit()) && token.ends_with(word)),
        };
        self.tokens.iter().find(|(_, token)| fits(token)).map(|(line, _)| *line)
    }
}

/// Returns the length of a block comment. Block comments can be nested.
fn block_comment_length(rest: &[char]) -> usize {
    let mut depth = 0;
    let mut at = 0;
    while at < rest.len() {
        let step = match rest[at..] {
            ['/', '*', ..] => 1,
            ['*', '/', ..] => -1,
            _ => 0,
        };
        depth += step;
        at += if step == 0 { 1 } else { 2 };
        if depth == 0 {
            break;
        }
    }
    at
}

/// Returns the lengths of the opening delimiter, content and closing delimiter of a plain or raw string literal.
fn string_literal_lengths(rest: &[char]) -> Option<(usize, usize, usize)> {
    let prefix = rest.iter().take_while(|c| ['b', 'c', 'r'].contains(*c)).count();
    let hashes = rest[prefix..].iter().take_while(|c| **c == '#').count();
    let open = prefix + hashes + 1;
    if prefix > 2 || rest.get(open - 1) != Some(&'"') || (hashes > 0 && prefix == 0) {
        return None;
    }

    let raw = rest[..prefix].contains(&'r');
    let mut inside = 0;
    while let Some(sign) = rest.get(open + inside) {
        if *sign == '"' && (!raw || rest[open + inside + 1..].starts_with(&vec!['#'; hashes])) {
            break;
        }
        inside += if *sign == '\\' && !raw { 2 } else { 1 };
    }

    let inside = inside.min(rest.len() - open);
    Some((open, inside, (1 + hashes).min(rest.len() - open - inside)))
}

/// Returns the length of a character literal, or 1 if the quote begins a lifetime.
fn char_literal_length(rest: &[char]) -> usize {
    match rest {
        [_, '\\', _, tail @ ..] => 3 + tail.iter().take_while(|c| **c != '\'').count() + 1,
        [_, _, '\'', ..] => 3,
        _ => 1,
    }
    .min(rest.len())
}
