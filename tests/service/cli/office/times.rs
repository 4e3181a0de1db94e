//! Tests of how commands parse times, days and time zones.

use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::{OfficeCli, assert_contains, run_expecting};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn period_options_are_parsed_in_the_selected_time_zone() {
    let server = TestServer::start().await;
    let office = OfficeCli(server.address());

    let periods = [
        ("--from 2027-01-31 --until 2027-01-31~18:00", "2027-01-31T00:00:00+01:00", "2027-01-31T18:00:00+01:00"),
        ("--from 2027-1-5T9:00:30 --until 2027-07-01T00:00Z", "2027-01-05T09:00:30+01:00", "2027-07-01T02:00:00+02:00"),
        ("--from 2027-10-31T02:30:00+01 --until 2027-11-01", "2027-10-31T02:30:00+01:00", "2027-11-01T00:00:00+01:00"),
        ("--day 2027-01-31T23:30Z", "2027-02-01T00:00:00+01:00", "2027-02-02T00:00:00+01:00"),
        // Daylight saving time causes a 23-hour day, a 25-hour day, and a day that has no midnight.
        ("--day 2027-03-28", "2027-03-28T00:00:00+01:00", "2027-03-29T00:00:00+02:00"),
        ("--day 2027-10-31", "2027-10-31T00:00:00+02:00", "2027-11-01T00:00:00+01:00"),
        ("--day 2018-11-04 --time-zone america/sao_paulo", "2018-11-04T01:00:00-02:00", "2018-11-05T00:00:00-02:00"),
    ];

    for (options, from, until) in periods {
        let list = office.json(&format!("hands {options}"));
        assert_eq!([&list["from"], &list["until"]], [from, until], "{options}");
    }

    let mistakes = [
        ("--from 2027-02-30", "does not exist: that month has 28 days"),
        ("--until 2028-02-30T10:00:00Z", "29 days"),
        ("--day 2027-31-01", "a month from 1 to 12"),
        ("--from 2027-02-28~25:00", "expected a time such as"),
        ("--from 27-01-31", "expected a time such as"),
        ("--from 3m", "30min"),
        ("--from 7000000d", "the time is out of range"),
        ("--from 2027-03-28~02:30", "2027-03-28T02:30:00 does not exist"),
        ("--until 2027-10-31~02:30", "2027-10-31T02:30:00+02 or 2027-10-31T02:30:00+01"),
        ("--from yesterday --until yesterday", "use --day"),
        ("--day soon", "expected a time such as"),
        ("--time-zone Berlin", "such as Europe/Berlin"),
    ];

    for (options, message) in mistakes {
        assert_contains(&office.run(&format!("hands {options}"), 2).err, &[message]);
    }
    for (time, message) in [("2027-02-30", "does not exist"), ("soon", "expected a time such as")] {
        assert_contains(&office.run(&format!("export --format csv --out - --from {time}"), 2).err, &[message]);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn system_time_zone_is_used_and_displayed() {
    let server = TestServer::start().await;
    let office = OfficeCli(server.address());
    let folder = tempfile::tempdir().expect("a folder");
    let [link, target] = ["localtime", "zoneinfo/Asia/Kathmandu"].map(|name| folder.path().join(name));
    std::fs::create_dir_all(&target).expect("a target");
    std::os::unix::fs::symlink(target, &link).expect("a link");

    // Each case has the value of `TZ`, the zone in the output, and whether there is a warning.
    let cases = [
        (":Asia/Tokyo", "(Asia/Tokyo)", false),
        (link.to_str().expect("text"), "(Asia/Kathmandu)", false),
        ("", "(UTC)", false),
        ("CET-1CEST", "(UTC)", true),
    ];

    for (variable, zone, warns) in cases {
        let mut command = office.command("hands");
        command.env("TZ", variable);
        let ended = run_expecting(command, 0);
        assert_contains(&ended.out, &[zone]);
        assert_eq!(ended.err.contains("--time-zone"), warns, "{variable}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn export_of_a_period_needs_a_time_zone_unless_the_machine_is_on_utc() {
    let db = TestDb::sqlite();
    let server = TestServer::with_store(db.store().await).await;
    let office = OfficeCli(server.address());
    let cases = [
        ("Asia/Tokyo", "--day 2027-01-31", 2),
        ("Europe/London", "--day 2027-01-31", 2),
        ("Etc/GMT+5", "--day yesterday", 2),
        ("Asia/Tokyo", "--day 2027-01-31 --time-zone UTC", 0),
        ("Asia/Tokyo", "--from 2027-01-31", 2),
        ("Asia/Tokyo", "--from 2027-01-30T00:00Z --until 2027-01-31T18:00", 2),
        ("Asia/Tokyo", "--from 2027-01-31 --time-zone UTC", 0),
        ("Asia/Tokyo", "--from 2020-01-31T00:00Z --until 12h", 0),
        ("Etc/UTC", "--from 2027-01-31", 0),
        ("Etc/UTC", "--day 2027-01-31", 0),
        ("Atlantic/Reykjavik", "--day 2027-01-31", 0),
        ("", "--day yesterday", 0),
    ];

    for (zone, period, code) in cases {
        let mut command = office.command(&format!("export --format csv --out - {period}"));
        command.env("TZ", zone);
        let ended = run_expecting(command, code);

        assert_eq!(ended.err.contains(&format!("add --time-zone {zone}")), code == 2, "{zone}: {}", ended.err);
    }
}
