# Alerts for Prometheus. docs/operate/alerts.md says what to do about each. `critical` is worth waking somebody up.
groups:
  - name: razz-dealer
    rules:
      - alert: RazzDown
        expr: sum by (namespace, job) (up{job="razz-dealer"}) == 0 or absent(up{job="razz-dealer"})
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No dealer answers. Nobody can play.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzdown

      - alert: RazzDealerDown
        expr: up{job="razz-dealer"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The dealer {{ $labels.instance }} does not answer. The others do its work.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzdealerdown

      # A hold silences the alerts about the database and about failed calls, which would name the wrong cause.
      - alert: RazzRoomHeld
        expr: count by (namespace) (razz_room_held{job="razz-dealer"} == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The database has gone back, or may have. The number of dealers that refuse all calls is {{ $value }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzroomheld

      # A dealer reports its open hands only while the database answers.
      - alert: RazzDatabaseUnreachable
        expr: |
          up{job="razz-dealer"} == 1 unless on (job, instance) razz_hands_open
          unless on (job, instance) razz_room_held == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The dealer {{ $labels.instance }} cannot reach its database.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzdatabaseunreachable

      # A dealer that is not ready gets no calls, so none fail.
      - alert: RazzDatabaseTakesNoWrites
        expr: |
          razz_ready{job="razz-dealer"} == 0 and on (job, instance) razz_hands_open
          unless on (job, instance) razz_room_held == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The dealer {{ $labels.instance }} reaches its database, but cannot play.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzdatabasetakesnowrites

      - alert: RazzPlayStopped
        expr: max by (namespace) (razz_play_stopped{job="razz-dealer"}) == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: Play is stopped. No hand is dealt until staff resume it.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzplaystopped

      - alert: RazzLeaseLapsed
        expr: max by (namespace) (razz_lease_lapsed{job="razz-dealer"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: The platform has stopped renewing its lease. All clocks wait for it.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzleaselapsed

      # After two missed turns, the dealer no longer waits for a player. So the surge is short, and this has no `for`.
      - alert: RazzPlayersTimeOut
        expr: |
          sum by (namespace) (increase(razz_clocks_expired_total{job="razz-dealer", outcome="timed_out"}[3m]))
          / sum by (namespace) (
            increase(razz_clocks_expired_total{job="razz-dealer", outcome="timed_out"}[3m])
            or increase(rpc_server_call_duration_seconds_count{
              job="razz-dealer", rpc_method=~".*DealerService/Act", rpc_response_status_code="OK"}[3m])) > 0.1
          and sum by (namespace) (increase(razz_clocks_expired_total{job="razz-dealer", outcome="timed_out"}[3m])) > 20
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of all turns time out. Players may be unable to act.'
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzplayerstimeout

      - alert: RazzCallsFail
        expr: |
          sum by (namespace) (rate(rpc_server_call_duration_seconds_count{
            job="razz-dealer", rpc_method!~".*/Watch.*", error_type!~"|UNIMPLEMENTED"}[5m]))
          / sum by (namespace) (rate(rpc_server_call_duration_seconds_count{
            job="razz-dealer", rpc_method!~".*/Watch.*"}[5m])) > 0.01
          and sum by (namespace) (increase(rpc_server_call_duration_seconds_count{
            job="razz-dealer", rpc_method!~".*/Watch.*", error_type!~"|UNIMPLEMENTED"}[5m])) > 10
          unless max by (namespace) (max_over_time(razz_room_held{job="razz-dealer"}[5m])) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: '{{ $value | humanizePercentage }} of all calls fail.'
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzcallsfail

      - alert: RazzCallsSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, le) (rate(rpc_server_call_duration_seconds_bucket{
            job="razz-dealer", rpc_method=~".*DealerService/.*"}[5m]))) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One action in a hundred takes longer than {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzcallsslow

      - alert: RazzCommitsSlow
        expr: |
          histogram_quantile(0.99, sum by (namespace, le) (
            rate(razz_commit_duration_seconds_bucket{job="razz-dealer"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One commit in a hundred takes longer than {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzcommitsslow

      - alert: RazzOverloaded
        expr: sum by (job, instance) (rate(razz_refusals_total{job="razz-dealer", reason="OVERLOADED"}[5m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: The dealer {{ $labels.instance }} refuses calls because it has too many.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzoverloaded

      # In a large room, some tokens are always expiring, so a steady rate does not count.
      - alert: RazzAuthenticationFails
        expr: |
          sum by (namespace) (rate(razz_refusals_total{job="razz-dealer", reason="NOT_AUTHENTICATED"}[5m])) > 0.5
          unless sum by (namespace) (rate(razz_refusals_total{job="razz-dealer", reason="NOT_AUTHENTICATED"}[5m]))
            < 3 * sum by (namespace) (
              rate(razz_refusals_total{job="razz-dealer", reason="NOT_AUTHENTICATED"}[1h] offset 1d)
            )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Unusually many calls fail authentication.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzauthenticationfails

      # During a stop, one hand that waits for an absent player would be enough, because no other hand ends.
      - alert: RazzHandsStuck
        expr: |
          max by (namespace) (min_over_time(razz_hands_open{job="razz-dealer"}[1h])) > 0
          and sum by (namespace) (increase(razz_hands_finished_total{job="razz-dealer"}[1h])) == 0
          unless max by (namespace) (razz_play_stopped{job="razz-dealer"}) == 1
          unless max by (namespace) (razz_lease_lapsed{job="razz-dealer"}) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Hands are open, but none has ended for an hour.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzhandsstuck

      # A dealer tries again after 10 seconds, and later once an hour.
      - alert: RazzSettlementFails
        expr: sum by (namespace) (increase(razz_settlements_failed_total{job="razz-dealer"}[2h])) > 1
        labels: {severity: critical}
        annotations:
          summary: A finished hand cannot be settled. Its players do not get their chips.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzsettlementfails

      - alert: RazzCertificateExpires
        expr: razz_certificate_expiry_seconds{job="razz-dealer"} - time() < 3 * 86400
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The TLS certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzcertificateexpires

      - alert: RazzCredentialExpires
        expr: max by (namespace, role) (razz_credentials_expiring{job="razz-dealer"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A token or client certificate with the role {{ $labels.role }} expires soon, or has expired.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzcredentialexpires

      # A restart clears the metric, but does not repair the log.
      - alert: RazzLogForked
        expr: max by (namespace) (max_over_time(razz_log_forked{job="razz-dealer"}[1h])) == 1
        labels: {severity: critical}
        annotations:
          summary: The log in the database does not continue the one that was signed. History may have been rewritten.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzlogforked

      # One dealer is enough to keep the log complete. A log that has forked or was never signed has its own alert.
      - alert: RazzLogLags
        expr: |
          min by (namespace) (razz_log_lag_seconds{job="razz-dealer"}) > 60
          unless max by (namespace) (razz_log_forked{job="razz-dealer"}) == 1
          unless (max by (namespace) (razz_log_keys{job="razz-dealer"}) > 0
            and max by (namespace) (razz_log_signed_size{job="razz-dealer"}) == 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The log is {{ $value | humanizeDuration }} behind. The feed or the evidence of new hands waits.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzloglags

      - alert: RazzLogNotSigned
        expr: |
          min by (namespace) (razz_log_keys{job="razz-dealer"}) == 0
          or (max by (namespace) (razz_log_signed_size{job="razz-dealer"}) == 0
            and max by (namespace) (razz_log_size{job="razz-dealer"}) > 0)
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A dealer has no key for the log, or the log was not started. There is no evidence of hands.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzlognotsigned

      # One dealer is enough to post.
      - alert: RazzWebhookLags
        expr: min by (namespace, webhook) (razz_webhook_lag_seconds{job="razz-dealer"}) > 240
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The webhook {{ $labels.webhook }} has been behind for {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzwebhooklags

      # One dealer is enough to count.
      - alert: RazzReportsLag
        expr: min by (namespace) (razz_report_lag_seconds{job="razz-dealer"}) > 840
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: The reports have been incomplete for {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzreportslag

  # With the metrics of CloudNativePG and Kubernetes. The name of the database must begin with `razz`. Its pods have the
  # same name with a number, such as razz-database-1.
  - name: razz-database
    rules:
      - alert: RazzStandbyMissing
        expr: |
          max by (namespace, database) (label_replace(
            cnpg_pg_replication_streaming_replicas{pod=~"razz.*"},
            "database", "$1", "pod", "(.*)-[0-9]+")) < 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: '{{ $labels.database }} has {{ $value }} standbys instead of 2. Without any, it accepts no commits.'
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzstandbymissing

      - alert: RazzReplicationLag
        expr: cnpg_pg_replication_lag{pod=~"razz.*"} > 10
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The standby {{ $labels.pod }} is {{ $value | humanizeDuration }} behind. A failover takes longer.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzreplicationlag

      - alert: RazzBackupFails
        expr: |
          max by (namespace, database) (label_replace(
            cnpg_pg_stat_archiver_last_failed_time{pod=~"razz.*"}
            > cnpg_pg_stat_archiver_last_archived_time{pod=~"razz.*"}
            or time() - barman_cloud_cloudnative_pg_io_last_available_backup_timestamp{pod=~"razz.*"} > 2 * 86400,
            "database", "$1", "pod", "(.*)-[0-9]+"))
        for: 15m
        labels: {severity: critical}
        annotations:
          summary: The backup of {{ $labels.database }} does not work. What happens from now on could not be restored.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzbackupfails

      - alert: RazzDiskFull
        expr: |
          kubelet_volume_stats_available_bytes{persistentvolumeclaim=~"razz.*"}
          / kubelet_volume_stats_capacity_bytes{persistentvolumeclaim=~"razz.*"} < 0.2
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The disk {{ $labels.persistentvolumeclaim }} has only {{ $value | humanizePercentage }} left.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzdiskfull

  # With the metrics of node_exporter or kube-state-metrics. Without the jobs of docs/operate/audit-jobs.md, none fires.
  - name: razz-audit
    rules:
      # A CronJob has failed if its last run is over, and none has succeeded since that began.
      - alert: RazzAuditFails
        expr: |
          node_systemd_unit_state{name=~"razz-audit-(nightly|monthly).service", state="failed"} == 1
          or on (instance, name, namespace, cronjob) razz_audit_failed == 1
          or (kube_cronjob_status_last_schedule_time{cronjob=~"razz.*-audit-(nightly|monthly)"}
            unless kube_cronjob_status_last_successful_time >= kube_cronjob_status_last_schedule_time
            unless kube_cronjob_status_active > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The audit {{ or $labels.cronjob $labels.name }} has findings, or could not check the records.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzauditfails

      # Kubernetes does not report a job's exit code. There such a warning fails the job, and RazzAuditFails fires.
      - alert: RazzAuditWarns
        expr: razz_audit_warned == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The audit {{ $labels.name }} has a warning that needs a person.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzauditwarns

      # For a job that never ran, the time counts from its installation.
      - alert: RazzAuditOverdue
        expr: |
          time() - (node_textfile_mtime_seconds{file=~".*razz-audit-nightly.prom"}
            or kube_cronjob_status_last_successful_time{cronjob=~"razz.*-audit-nightly"}
            or kube_cronjob_created{cronjob=~"razz.*-audit-nightly"}) > 30 * 3600
          or time() - (node_textfile_mtime_seconds{file=~".*razz-audit-monthly.prom"}
            or kube_cronjob_status_last_successful_time{cronjob=~"razz.*-audit-monthly"}
            or kube_cronjob_created{cronjob=~"razz.*-audit-monthly"}) > 33 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: No clean run of {{ or $labels.cronjob $labels.file }} for {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzauditoverdue

      - alert: RazzLogWatcherAlarm
        expr: razz_log_watcher_alarms > 0 or razz_log_watcher_incomparable_files > 0
        labels: {severity: critical}
        annotations:
          summary: The log watcher on {{ $labels.instance }} has a checkpoint that does not fit the house's log.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzlogwatcheralarm

      # The watcher writes its file after each completed check, even if the room is idle.
      - alert: RazzLogWatcherStalled
        expr: time() - node_textfile_mtime_seconds{file=~".*razz-log-watcher.prom"} > 600
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The log watcher on {{ $labels.instance }} has checked nothing for {{ $value | humanizeDuration }}.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzlogwatcherstalled

      # The metrics of a job have ended, or node_exporter has only one of the two collectors.
      - alert: RazzAuditUnmonitored
        expr: |
          (max_over_time(node_textfile_mtime_seconds{file=~".*razz-(audit-nightly|audit-monthly|log-watcher).prom"}[7d])
            unless on (instance, file) node_textfile_mtime_seconds)
          or (max by (namespace, cronjob) (
              max_over_time(kube_cronjob_created{cronjob=~"razz.*-audit-(nightly|monthly)"}[7d]))
            unless on (namespace, cronjob) kube_cronjob_created)
          or (node_systemd_unit_state{name=~"razz-audit-(nightly|monthly).service", state="failed"}
            unless on (instance) node_textfile_mtime_seconds{file=~".*razz-audit-(nightly|monthly).prom"})
          or (node_textfile_mtime_seconds{file=~".*razz-audit-(nightly|monthly).prom"}
            unless on (instance) node_systemd_unit_state{state="failed"})
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: Metrics of the audit {{ or $labels.cronjob $labels.file $labels.name }} are missing.
          runbook_url: http://127.0.0.1:3000/public/alerts.txt#razzauditunmonitored
