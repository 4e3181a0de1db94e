# Tests the alerts of the audit jobs. Each instance or namespace is one case. Those that are not expected must not fire.
# The time is 7200. So -97200 was 29 hours ago, -104400 31 hours, -2757600 32 days, and -2930400 34 days.
rule_files: [../alerts.yaml]
evaluation_interval: 5m

tests:
  - name: systemd
    interval: 5m
    input_series:
      - series: 'node_systemd_unit_state{instance="well", name="razz-audit-nightly.service", state="failed"}'
        values: 0x24
      - {series: 'node_textfile_mtime_seconds{instance="well", file="/x/razz-audit-nightly.prom"}', values: -97200x24}
      - series: 'node_systemd_unit_state{instance="well", name="razz-audit-monthly.service", state="failed"}'
        values: 0x24
      - {series: 'node_textfile_mtime_seconds{instance="well", file="/x/razz-audit-monthly.prom"}', values: -2757600x24}
      - series: 'node_systemd_unit_state{instance="no-jobs", name="tax-audit-nightly.service", state="failed"}'
        values: 1x24
      - series: 'node_textfile_mtime_seconds{instance="no-jobs", file="/x/tax-audit-nightly.prom"}'
        values: -2930400x24
      - series: 'node_systemd_unit_state{instance="repaired", name="razz-audit-nightly.service", state="failed"}'
        values: 1x12 0x11
      - {series: 'node_textfile_mtime_seconds{instance="repaired", file="/x/razz-audit-nightly.prom"}', values: 3600x24}
      - series: 'node_systemd_unit_state{instance="night-failed", name="razz-audit-nightly.service", state="failed"}'
        values: 1x24
      - series: 'node_textfile_mtime_seconds{instance="night-failed", file="/x/razz-audit-nightly.prom"}'
        values: -97200x24
      - series: 'node_systemd_unit_state{instance="month-failed", name="razz-audit-monthly.service", state="failed"}'
        values: 1x24
      - series: 'node_textfile_mtime_seconds{instance="month-failed", file="/x/razz-audit-monthly.prom"}'
        values: -2757600x24
      - series: 'node_systemd_unit_state{instance="night-late", name="razz-audit-nightly.service", state="failed"}'
        values: 0x24
      - series: 'node_textfile_mtime_seconds{instance="night-late", file="/x/razz-audit-nightly.prom"}'
        values: -104400x24
      - series: 'node_systemd_unit_state{instance="month-late", name="razz-audit-monthly.service", state="failed"}'
        values: 0x24
      - series: 'node_textfile_mtime_seconds{instance="month-late", file="/x/razz-audit-monthly.prom"}'
        values: -2930400x24
      - series: 'node_systemd_unit_state{instance="rebooting", name="razz-audit-nightly.service", state="failed"}'
        values: 0x20 stale
      - series: 'node_textfile_mtime_seconds{instance="rebooting", file="/x/razz-audit-nightly.prom"}'
        values: 0x20 stale
      - series: 'node_systemd_unit_state{instance="gone", name="razz-audit-monthly.service", state="failed"}'
        values: 0x3 stale
      - {series: 'node_textfile_mtime_seconds{instance="gone", file="/x/razz-audit-monthly.prom"}', values: 0x3 stale}
      - series: 'node_systemd_unit_state{instance="no-textfile", name="razz-audit-nightly.service", state="failed"}'
        values: 0x24
      - {series: 'node_textfile_mtime_seconds{instance="no-systemd", file="/x/razz-audit-nightly.prom"}', values: 0x24}
      - {series: 'razz_audit_failed{instance="well", name="razz-audit-nightly.service"}', values: 0x24}
      - {series: 'razz_audit_failed{instance="night-failed", name="razz-audit-nightly.service"}', values: 1x24}
      - {series: 'razz_audit_failed{instance="rebooted", name="razz-audit-nightly.service"}', values: 1x24}
      - {series: 'razz_audit_warned{instance="well", name="razz-audit-nightly.service"}', values: 0x24}
      - {series: 'razz_audit_warned{instance="warned", name="razz-audit-nightly.service"}', values: 0x12 1x11}
      - {series: 'razz_audit_warned{instance="run-again", name="razz-audit-monthly.service"}', values: 1x12 0x11}
      - {series: 'razz_log_watcher_alarms{instance="well"}', values: 0x24}
      - {series: 'razz_log_watcher_incomparable_files{instance="well"}', values: 0x24}
      - {series: 'razz_log_watcher_alarms{instance="other-log"}', values: 0x24}
      - {series: 'razz_log_watcher_incomparable_files{instance="other-log"}', values: 0x12 1x11}
      - {series: 'razz_log_watcher_incomparable_files{instance="fork"}', values: 1x24}
      - {series: 'node_textfile_mtime_seconds{instance="well", file="/x/razz-log-watcher.prom"}', values: 0+300x24}
      - {series: 'razz_log_watcher_alarms{instance="fork"}', values: 0x12 1x11}
      - {series: 'node_textfile_mtime_seconds{instance="expired", file="/x/razz-log-watcher.prom"}', values: 3600x24}
      - {series: 'node_textfile_mtime_seconds{instance="no-watcher", file="/x/razz-log-watcher.prom"}', values: 0 stale}
    promql_expr_test:
      - expr: count by (alertname, instance) (ALERTS{alertstate="firing", alertname=~"Razz(Audit|LogWatcher).*"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="RazzAuditFails", instance="rebooted"}', value: 1}
          - {labels: '{alertname="RazzLogWatcherAlarm", instance="fork"}', value: 1}
          - {labels: '{alertname="RazzLogWatcherAlarm", instance="other-log"}', value: 1}
          - {labels: '{alertname="RazzAuditWarns", instance="warned"}', value: 1}
          - {labels: '{alertname="RazzLogWatcherStalled", instance="expired"}', value: 1}
          - {labels: '{alertname="RazzAuditUnmonitored", instance="no-watcher"}', value: 1}
          - {labels: '{alertname="RazzAuditFails", instance="night-failed"}', value: 1}
          - {labels: '{alertname="RazzAuditFails", instance="month-failed"}', value: 1}
          - {labels: '{alertname="RazzAuditOverdue", instance="night-late"}', value: 1}
          - {labels: '{alertname="RazzAuditOverdue", instance="month-late"}', value: 1}
          - {labels: '{alertname="RazzAuditUnmonitored", instance="gone"}', value: 1}
          - {labels: '{alertname="RazzAuditUnmonitored", instance="no-textfile"}', value: 1}
          - {labels: '{alertname="RazzAuditUnmonitored", instance="no-systemd"}', value: 1}

  - name: Kubernetes
    interval: 5m
    input_series:
      - {series: 'kube_cronjob_created{namespace="well", cronjob="razz-audit-nightly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="well", cronjob="razz-audit-nightly"}'
        values: -97200x24
      - series: 'kube_cronjob_status_last_successful_time{namespace="well", cronjob="razz-audit-nightly"}'
        values: -97200x24
      - {series: 'kube_cronjob_status_active{namespace="well", cronjob="razz-audit-nightly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="well", cronjob="razz-audit-monthly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="well", cronjob="razz-audit-monthly"}'
        values: -2757600x24
      - series: 'kube_cronjob_status_last_successful_time{namespace="well", cronjob="razz-audit-monthly"}'
        values: -2757600x24
      - {series: 'kube_cronjob_status_active{namespace="well", cronjob="razz-audit-monthly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="well", cronjob="razz-audit-first"}', values: -2930400x24}
      - {series: 'kube_cronjob_status_active{namespace="well", cronjob="razz-audit-first"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="no-jobs", cronjob="tax-audit-nightly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="no-jobs", cronjob="tax-audit-nightly"}'
        values: 0x24
      - {series: 'kube_cronjob_status_active{namespace="no-jobs", cronjob="tax-audit-nightly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="new", cronjob="razz-audit-monthly"}', values: -2757600x24}
      - {series: 'kube_cronjob_status_active{namespace="new", cronjob="razz-audit-monthly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="running", cronjob="razz-audit-nightly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="running", cronjob="razz-audit-nightly"}'
        values: 0x24
      - series: 'kube_cronjob_status_last_successful_time{namespace="running", cronjob="razz-audit-nightly"}'
        values: -97200x24
      - {series: 'kube_cronjob_status_active{namespace="running", cronjob="razz-audit-nightly"}', values: 1x24}
      - {series: 'kube_cronjob_created{namespace="night-failed", cronjob="razz-audit-nightly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="night-failed", cronjob="razz-audit-nightly"}'
        values: 0x24
      - series: 'kube_cronjob_status_last_successful_time{namespace="night-failed", cronjob="razz-audit-nightly"}'
        values: -97200x24
      - {series: 'kube_cronjob_status_active{namespace="night-failed", cronjob="razz-audit-nightly"}', values: 0x24}
      - series: 'kube_cronjob_created{namespace="month-failed-at-once", cronjob="razz-audit-monthly"}'
        values: -2757600x24
      - series: 'kube_cronjob_status_last_schedule_time{namespace="month-failed-at-once", cronjob="razz-audit-monthly"}'
        values: 0x24
      - series: 'kube_cronjob_status_active{namespace="month-failed-at-once", cronjob="razz-audit-monthly"}'
        values: 0x24
      - {series: 'kube_cronjob_created{namespace="night-hangs", cronjob="razz-audit-nightly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="night-hangs", cronjob="razz-audit-nightly"}'
        values: 0x24
      - series: 'kube_cronjob_status_last_successful_time{namespace="night-hangs", cronjob="razz-audit-nightly"}'
        values: -104400x24
      - {series: 'kube_cronjob_status_active{namespace="night-hangs", cronjob="razz-audit-nightly"}', values: 1x24}
      - {series: 'kube_cronjob_created{namespace="month-late", cronjob="razz-audit-monthly"}', values: -2930400x24}
      - series: 'kube_cronjob_status_last_schedule_time{namespace="month-late", cronjob="razz-audit-monthly"}'
        values: -2930400x24
      - series: 'kube_cronjob_status_last_successful_time{namespace="month-late", cronjob="razz-audit-monthly"}'
        values: -2930400x24
      - {series: 'kube_cronjob_status_active{namespace="month-late", cronjob="razz-audit-monthly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="night-never", cronjob="razz-audit-nightly"}', values: -104400x24}
      - {series: 'kube_cronjob_status_active{namespace="night-never", cronjob="razz-audit-nightly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="month-never", cronjob="razz-audit-monthly"}', values: -2930400x24}
      - {series: 'kube_cronjob_status_active{namespace="month-never", cronjob="razz-audit-monthly"}', values: 0x24}
      - {series: 'kube_cronjob_created{namespace="deleted", cronjob="razz-audit-monthly"}', values: 0x3 stale}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", alertname=~"RazzAudit.*"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="RazzAuditFails", namespace="night-failed"}', value: 1}
          - {labels: '{alertname="RazzAuditFails", namespace="month-failed-at-once"}', value: 1}
          - {labels: '{alertname="RazzAuditOverdue", namespace="night-hangs"}', value: 1}
          - {labels: '{alertname="RazzAuditOverdue", namespace="month-late"}', value: 1}
          - {labels: '{alertname="RazzAuditOverdue", namespace="night-never"}', value: 1}
          - {labels: '{alertname="RazzAuditOverdue", namespace="month-never"}', value: 1}
          - {labels: '{alertname="RazzAuditUnmonitored", namespace="deleted"}', value: 1}
