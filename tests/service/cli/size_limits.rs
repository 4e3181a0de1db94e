//! Commands limit the size of their input files, so they reject an endless file such as `/dev/zero`.

use support::command::run;

#[test]
fn endless_input_file_is_rejected() {
    let hand = "00000000-0000-0000-0000-000000000000";
    let lines = [
        "tokens issue --key /dev/zero --role platform --name one".to_owned(),
        "tokens new-key /nonexistent/key --jwks /dev/zero".to_owned(),
        format!("cards open --key /dev/zero --hand {hand} --seat 1 --sealed 00"),
        format!("void {hand} --reason none --connect 127.0.0.1:1 --ca /dev/zero"),
        "config print --strict --token-keys /dev/zero".to_owned(),
        "config print --strict --database postgres://127.0.0.1:1/razz?sslmode=require&sslrootcert=/dev/zero".to_owned(),
    ];

    for line in lines {
        let ended = run(&line.split(' ').collect::<Vec<_>>());
        assert!(ended.code == Some(2) && ended.err.contains("expected at most 4096 KiB"), "{line}: {}", ended.err);
    }
}
