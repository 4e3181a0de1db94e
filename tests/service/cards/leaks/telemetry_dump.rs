//! Writes a run's telemetry as one line per item, so that it can be compared and searched like a log. The first word of
//! each line is a placeholder. The raw bytes are written too.

use std::fmt::Write;
use std::path::Path;

use opentelemetry_proto::tonic::common::v1::KeyValue;
use opentelemetry_proto::tonic::metrics::v1::metric::Data;
use opentelemetry_proto::tonic::metrics::v1::{Metric, NumberDataPoint};
use prost::Message;
use support::collector::{Collector, value_text};

pub fn write(received: &Collector, folder: &Path) {
    std::fs::create_dir_all(folder).expect("a folder");

    let mut lines = String::new();
    for span in received.spans() {
        write_line(&mut lines, "span", &span.name, &span.attributes, "");
    }
    for record in received.log_records() {
        write_line(&mut lines, &record.severity_text, &value_text(record.body.as_ref()), &record.attributes, "");
    }
    for metric in received.last_metrics() {
        write_metric(&mut lines, &metric);
    }
    std::fs::write(folder.join("lines"), lines).expect("written");

    let mut bytes = Vec::new();
    received.traces.lock().expect("kept").iter().for_each(|one| bytes.extend(one.encode_to_vec()));
    received.metrics.lock().expect("kept").iter().for_each(|one| bytes.extend(one.encode_to_vec()));
    received.logs.lock().expect("kept").iter().for_each(|one| bytes.extend(one.encode_to_vec()));
    std::fs::write(folder.join("bytes"), bytes).expect("written");
}

/// Writes the values of a counter or gauge. For a histogram, writes only the count, because timings differ between
/// runs.
fn write_metric(lines: &mut String, metric: &Metric) {
    let numbers = |points: &[NumberDataPoint], lines: &mut String| {
        for point in points {
            write_line(lines, "metric", &metric.name, &point.attributes, &format!("{:?}", point.value));
        }
    };

    match &metric.data {
        Some(Data::Sum(sum)) => numbers(&sum.data_points, lines),
        Some(Data::Gauge(gauge)) => numbers(&gauge.data_points, lines),
        Some(Data::Histogram(histogram)) => {
            for point in &histogram.data_points {
                write_line(lines, "metric", &metric.name, &point.attributes, &point.count.to_string());
            }
        }
        other => panic!("{other:?}"),
    }
}

fn write_line(lines: &mut String, kind: &str, name: &str, attributes: &[KeyValue], value: &str) {
    // The operating system gives the dealer of each run another port.
    let text = |one: &KeyValue| if one.key == "server.port" { "PORT".into() } else { value_text(one.value.as_ref()) };
    let mut attributes: Vec<String> = attributes.iter().map(|one| format!("{}={}", one.key, text(one))).collect();
    attributes.sort();
    let content = format!("{name} {value} {}", attributes.join(" ")).replace('\n', " ");
    writeln!(lines, "- {kind} razz_dealer {content}").expect("a text takes all");
}
