//! Options are read from the command line, the environment and a file, in that order of precedence. All configuration
//! errors are reported together.

use std::process::Command;

use support::command::{Process, command};
use support::wait::TIMEOUT;

use super::{assert_contains, run_expecting};

/// Runs the command with `text` as its configuration file, and returns the exit code and the output.
fn run_with_config(text: &str, args: &[&str], change: impl FnOnce(&mut Command)) -> (Option<i32>, String) {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("razz.toml");
    std::fs::write(&path, text).expect("written");
    let mut command = command(args);
    command.env("RAZZ_CONFIG", &path).current_dir(folder.path());
    change(&mut command);
    let ended = Process::spawn(command).finish(TIMEOUT);
    (ended.code, ended.out + &ended.err)
}

const CONFIG_FILE: &str = r#"
listen = "127.0.0.1:7"
cache-mib = 64
max-commands = 64
log-json = true
key-file = ["a.key", "b.key"]
database = "postgres://dealer:hunter2@db/razz"
otlp-endpoint = "https://collector:4317/?key=hunter2"
"#;

#[test]
fn printed_config_merges_all_sources() {
    let args = ["config", "print", "--max-connections", "5"];

    let (code, out) = run_with_config(CONFIG_FILE, &args, |command| {
        command.env("RAZZ_MAX_COMMANDS", "77");
    });

    assert_eq!(code, Some(0), "{out}");
    assert_contains(
        &out,
        &[
            "\nmax-connections = 5 # from --max-connections\n",
            "\nmax-commands = 77 # from RAZZ_MAX_COMMANDS\n",
            "\ncache-mib = 64 # from the file\n",
            "\nlog-json = true # from the file\n",
            "\nkey-file = [\"a.key\", \"b.key\"] # from the file\n",
            "\nlog = \"info\" # default\n",
            "\n# owner-database =\n",
            // The URL is commented out, because without its password it would specify a different database.
            "\n# database = \"postgres://dealer@db/razz\" # from the file, without its password\n",
            "\n# otlp-endpoint = \"https://collector:4317/\" # from the file, without its password\n",
        ],
    );
    assert!(!out.contains("hunter2"), "{out}");

    // The printed configuration can be read back as a configuration file.
    let (printed, warnings) = out.split_once("razz-dealer: warning:").expect("the key files do not exist");
    assert_contains(warnings, &["a.key"]);
    let (code, again) = run_with_config(printed, &["config", "print", "--database", "postgres://db/razz"], |_| {});
    assert_eq!(code, Some(0), "{again}");
    assert_contains(&again, &["\nmax-commands = 77 # from the file\n"]);
}

#[test]
fn printed_config_without_its_database_url_is_refused() {
    let printed = run_expecting(&["config", "print", "--database", "postgres://dealer:hunter2@db/razz"], 0).out;

    let (code, out) = run_with_config(&printed, &["config", "print", "--strict"], |_| {});

    assert_eq!(code, Some(2), "{out}");
    assert_contains(&out, &["unsupported database URL"]);
}

#[test]
fn serve_lists_all_config_errors_before_starting() {
    // Each case has the configuration file, more arguments, and parts of the output.
    let table: [(&str, &[&str], &[&str]); 19] = [
        ("cache-mib = 0", &[], &["--cache-mib"]),
        ("log-json = 'maybe'", &[], &["--log-json"]),
        ("listn = 1\n\nmax-comands = 1", &[], &["line 1: `serve` has no option \"listn\"", "line 3", "max-comands"]),
        ("listn = 1", &["--listen", "x"], &["2 options", "listn", "--listen"]),
        (
            "tls-certificate = 'a.pem'\ntls-key = 'b.pem'\nclient-ca = 'c.pem'",
            &[],
            &["3 options", "a.pem", "b.pem", "c.pem"],
        ),
        ("cache-mib = 1.5", &[], &["line 1: cache-mib must be"]),
        // The file's errors are listed together with the first invalid option.
        ("cache-mib = 1.5\nlistn = 1", &["--listen", "x"], &["3 options", "line 1: cache-mib", "listn", "--listen"]),
        ("cache-mib =", &[], &["line 1"]),
        ("\ncache-mib\u{a0}= 1", &[], &["line 2", "a no-break space (U+00A0)"]),
        ("log =\u{a0}'info'", &[], &["line 1", "a no-break space (U+00A0)"]),
        ("log = \u{201c}info\u{201d}", &[], &["line 1", "a typographic quote (U+201C)"]),
        ("\u{200b}log = 'info'", &[], &["line 1", "an invisible character (U+200B)"]),
        // Incomplete TLS settings must be rejected, because they would leave TLS turned off.
        ("tls-certificate = 'x.pem'", &[], &["--tls-certificate also needs --tls-key"]),
        ("tls-key = 'x.pem'", &[], &["--tls-key also needs --tls-certificate"]),
        ("client-ca = 'x.pem'", &[], &["--client-ca also needs --tls-certificate"]),
        ("owner-database = 'sqlite:x.db'", &[], &["--owner-database", "--migrate"]),
        // An empty path must be rejected. Treating it as unset would turn authentication off.
        ("token-keys = ''", &[], &["--token-keys"]),
        ("", &["--max-connections", "0"], &["--max-connections"]),
        (
            "listen = '0.0.0.0:1'\nlog = 'nonsense'\ndatabase = 'postgres://dealer@127.0.0.1:1/razz'",
            &[],
            &["3 options", "access control", "nonsense", "--key-file"],
        ),
    ];

    for (file, args, expected) in table {
        let (code, out) = run_with_config(file, &[&["serve"], args].concat(), |_| {});
        assert_eq!(code, Some(2), "{file}: {out}");
        assert_contains(&out, expected);
    }

    // An invalid key file beside the database is part of the same list.
    let (code, out) = run_with_config("database = 'sqlite:x.db'\nlog = 'nonsense'", &["serve"], |command| {
        let folder = command.get_current_dir().expect("a folder");
        std::fs::write(folder.join("x.db.key"), "no key").expect("written");
    });
    assert_eq!(code, Some(2), "{out}");
    assert_contains(&out, &["2 options", "nonsense", "x.db.key"]);
    assert_contains(&run_expecting(&["serve", "--config", "/nowhere/razz.toml"], 2).err, &["/nowhere/razz.toml"]);
}

#[test]
fn reconcile_reads_the_config_file() {
    let (code, out) = run_with_config("database = 'sqlite:missing.db'", &["reconcile"], |_| {});
    assert_eq!(code, Some(2), "{out}");
    assert_contains(&out, &["missing.db"]);
}

/// Returns the lines that set a value, without their trailing comments.
fn setting_lines(printed: &str) -> Vec<&str> {
    let lines = printed.lines().filter(|line| !line.starts_with('#'));
    lines.map(|line| line.rsplit_once(" # ").map_or(line, |(value, _)| value)).collect()
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn printed_config_values_round_trip() {
    for text in ["007", "7", "1e3", "true", "0x10", "+5", "-0", "1_000", "two\nlines", "a # b"] {
        let audience = format!("--token-audience={text}");
        let issuer = format!("--token-issuer={text}");

        let out = run_expecting(&["config", "print", &audience, &issuer, "--cache-mib", "007", "--log="], 0).out;
        if !text.contains('\n') {
            assert_contains(&out, &[&format!("\ntoken-audience = \"{text}\" # from")]);
        }
        assert_contains(&out, &["\ncache-mib = 7 # from", "\nlog = \"\" # from"]);

        let (code, again) = run_with_config(&out, &["config", "print"], |_| {});
        assert_eq!((code, setting_lines(&again)), (Some(0), setting_lines(&out)), "{text:?}");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn config_print_reports_the_same_errors_as_serve() {
    // Each case has the configuration file, whether it is invalid on every machine, and the expected message.
    let table = [
        ("log = 'nonsense'", true, "is not a level"),
        ("log = 'loud=shouting'", true, "the log filter"),
        ("database = 'mysql://db/razz'", true, "sqlite:PATH"),
        ("trust-callers = true\ntoken-keys = 'keys.json'", true, "remove --trust-callers"),
        ("database = 'postgres://127.0.0.1:1/razz'\nmigrate = true\nowner-database = 'x'", true, "an SQLite file"),
        ("cache-mib = [1, 2]", true, "takes one value"),
        ("token-keys = 'https://ann:hunter2@127.0.0.1:1/keys'", true, "must not contain a user"),
        ("database = 'postgres://127.0.0.1:1/razz?sslmode=verify-ca'", false, "needs sslrootcert"),
        ("database = 'postgres://127.0.0.1:1/razz?sslmode=require&sslrootcert=no.pem'", false, "sslrootcert no.pem"),
        ("listen = '0.0.0.0:1'", false, "there is no access control"),
        ("database = 'postgres://127.0.0.1:1/razz'", false, "needs --key-file"),
        ("otlp-endpoint = 'text'", false, "OTLP endpoint"),
        ("tls-key = 'x.pem'", false, "also needs --tls-certificate"),
        ("key-file = 'a.key'", false, "a.key does not exist"),
        ("key-file = '/dev/zero'", false, "the path refers to a device"),
        ("key-file = 'long'", false, "at most 64 KiB"),
        ("tls-certificate = '/dev/zero'\ntls-key = 'long'", false, "at most 4096 KiB"),
    ];

    for (file, is_wrong, message) in table {
        let print = if is_wrong { 2 } else { 0 };
        for (args, expected) in [("serve", 2), ("config print --strict", 2), ("config print", print)] {
            let (code, out) = run_with_config(file, &args.split(' ').collect::<Vec<_>>(), |command| {
                let long = std::fs::File::create(command.get_current_dir().expect("a folder").join("long"));
                long.and_then(|long| long.set_len(1 << 30)).expect("a sparse file");
            });
            assert_eq!(code, Some(expected), "{args} with {file}: {out}");
            assert_contains(&out, &[message]);
        }
    }

    assert_contains(&run_expecting(&["config", "print", "--config", "/dev/zero"], 2).err, &["at most 256 KiB"]);
}
