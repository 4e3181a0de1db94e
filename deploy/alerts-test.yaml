# Tests alerts.yaml with `promtool test rules`. Each test ends with the list of the alerts that fire.
rule_files: [alerts.yaml]
evaluation_interval: 1m

tests:
  - name: close to all limits, but well
    interval: 1m
    input_series:
      - {series: 'up{job="razz-dealer", instance="a"}', values: 1x120}
      - {series: 'up{job="razz-dealer", instance="b"}', values: 1x120}
      - {series: 'razz_hands_open{job="razz-dealer", instance="a"}', values: 5x120}
      - {series: 'razz_hands_open{job="razz-dealer", instance="b"}', values: 5x120}
      - {series: 'razz_ready{job="razz-dealer", instance="a"}', values: 1x120}
      - {series: 'razz_hands_finished_total{job="razz-dealer", instance="a"}', values: 0x55 1x65}
      - {series: 'razz_refusals_total{job="razz-dealer", instance="a", reason="OVERLOADED"}', values: 7x120}
      - {series: 'razz_refusals_total{job="razz-dealer", instance="a", reason="NOT_AUTHENTICATED"}', values: 0+29x120}
      - {series: 'razz_settlements_failed_total{job="razz-dealer", instance="a"}', values: 3x120}
      # 2 hours and more than 3 days.
      - {series: 'razz_certificate_expiry_seconds{job="razz-dealer", instance="a"}', values: 266460x120}
      - {series: 'razz_credentials_expiring{job="razz-dealer", instance="a", role="platform"}', values: 0x120}
      # One dealer keeps the log up, and has two keys during a rotation.
      - {series: 'razz_log_lag_seconds{job="razz-dealer", instance="a"}', values: 60x120}
      - {series: 'razz_log_lag_seconds{job="razz-dealer", instance="b"}', values: 0+60x120}
      - {series: 'razz_log_keys{job="razz-dealer", instance="a"}', values: 2x120}
      - {series: 'razz_log_keys{job="razz-dealer", instance="b"}', values: 1x120}
      - {series: 'razz_log_size{job="razz-dealer", instance="a"}', values: 9x120}
      - {series: 'razz_log_signed_size{job="razz-dealer", instance="a"}', values: 8x120}
      - {series: 'razz_log_forked{job="razz-dealer", instance="a"}', values: 0x120}
      # Of 1000 calls a minute, 9 fail. Clients that call unknown methods or end their streams do not count.
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="DealerService/Act"}'
        values: 0+991x120
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="DealerService/Act",
          error_type="UNAVAILABLE"}'
        values: 0+9x120
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="_OTHER",
          error_type="UNIMPLEMENTED"}'
        values: 0+500x120
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="WatchService/WatchTable",
          error_type="UNAVAILABLE"}'
        values: 0+500x120
      # At night there are only 20 calls a minute. If 2 of them fail, that is not worth waking somebody up.
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", namespace="night"}'
        values: 0+18x120
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", namespace="night", error_type="UNAVAILABLE"}'
        values: 0+2x120
      # Calls take up to 0.25 seconds, and commits up to 0.1. Streams take long.
      - series: 'rpc_server_call_duration_seconds_bucket{job="razz-dealer", rpc_method="DealerService/Act", le="0.25"}'
        values: 0+100x120
      - series: 'rpc_server_call_duration_seconds_bucket{job="razz-dealer", rpc_method="DealerService/Act", le="+Inf"}'
        values: 0+100x120
      - series: 'rpc_server_call_duration_seconds_bucket{job="razz-dealer", rpc_method="WatchService/WatchTable",
          le="+Inf"}'
        values: 0+100x120
      - {series: 'razz_commit_duration_seconds_bucket{job="razz-dealer", le="0.1"}', values: 0+100x120}
      - {series: 'razz_commit_duration_seconds_bucket{job="razz-dealer", le="+Inf"}', values: 0+100x120}
      - {series: 'cnpg_pg_replication_streaming_replicas{pod="razz-database-1"}', values: 2x120}
      - {series: 'cnpg_pg_replication_streaming_replicas{pod="razz-database-2"}', values: 0x120}
      - {series: 'cnpg_pg_replication_streaming_replicas{pod="other-1"}', values: 0x120}
      - {series: 'cnpg_pg_replication_lag{pod="razz-database-2"}', values: 9x120}
      - {series: 'cnpg_pg_stat_archiver_last_failed_time{pod="razz-database-1"}', values: -1x120}
      - {series: 'cnpg_pg_stat_archiver_last_archived_time{pod="razz-database-1"}', values: 0+60x120}
      - {series: 'barman_cloud_cloudnative_pg_io_last_available_backup_timestamp{pod="razz-database-1"}', values: 0x120}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="razz-database-1"}', values: 21x120}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="razz-database-1"}', values: 100x120}
    promql_expr_test:
      - {expr: 'count by (alertname) (ALERTS{alertstate="firing"})', eval_time: 2h, exp_samples: []}

  - name: everything is broken, but dealers answer
    interval: 1m
    input_series:
      - {series: 'up{job="razz-dealer", instance="a"}', values: 1x120}
      - {series: 'up{job="razz-dealer", instance="b"}', values: 0x120}
      - {series: 'up{job="razz-dealer", instance="c"}', values: 1x120}
      - {series: 'razz_hands_open{job="razz-dealer", instance="c"}', values: 5x120}
      - {series: 'razz_ready{job="razz-dealer", instance="a"}', values: 0x120}
      - {series: 'razz_ready{job="razz-dealer", instance="c"}', values: 0x120}
      - {series: 'razz_hands_finished_total{job="razz-dealer", instance="c"}', values: 1x120}
      - {series: 'razz_refusals_total{job="razz-dealer", instance="a", reason="OVERLOADED"}', values: 0+1x120}
      - {series: 'razz_refusals_total{job="razz-dealer", instance="a", reason="NOT_AUTHENTICATED"}', values: 0+31x120}
      - {series: 'razz_settlements_failed_total{job="razz-dealer", instance="a"}', values: 0x100 2x20}
      - {series: 'razz_certificate_expiry_seconds{job="razz-dealer", instance="a"}', values: 259200x120}
      - {series: 'razz_credentials_expiring{job="razz-dealer", instance="a", role="platform"}', values: 1x120}
      - {series: 'razz_credentials_expiring{job="razz-dealer", instance="c", role="platform"}', values: 1x120}
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="DealerService/Act"}'
        values: 0+989x120
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="DealerService/Act",
          error_type="UNAVAILABLE"}'
        values: 0+11x120
      - series: 'rpc_server_call_duration_seconds_bucket{job="razz-dealer", rpc_method="DealerService/Act", le="0.25"}'
        values: 0+98x120
      - series: 'rpc_server_call_duration_seconds_bucket{job="razz-dealer", rpc_method="DealerService/Act", le="0.5"}'
        values: 0+100x120
      - series: 'rpc_server_call_duration_seconds_bucket{job="razz-dealer", rpc_method="DealerService/Act", le="+Inf"}'
        values: 0+100x120
      - {series: 'razz_commit_duration_seconds_bucket{job="razz-dealer", le="0.1"}', values: 0+98x120}
      - {series: 'razz_commit_duration_seconds_bucket{job="razz-dealer", le="0.25"}', values: 0+100x120}
      - {series: 'razz_commit_duration_seconds_bucket{job="razz-dealer", le="+Inf"}', values: 0+100x120}
      - {series: 'cnpg_pg_replication_streaming_replicas{pod="razz-database-1"}', values: 1x120}
      - {series: 'cnpg_pg_replication_lag{pod="razz-database-2"}', values: 11x120}
      - {series: 'cnpg_pg_stat_archiver_last_failed_time{pod="razz-database-1"}', values: 0+60x120}
      - {series: 'cnpg_pg_stat_archiver_last_archived_time{pod="razz-database-1"}', values: 9x120}
      - {series: 'kubelet_volume_stats_available_bytes{persistentvolumeclaim="razz-database-1"}', values: 19x120}
      - {series: 'kubelet_volume_stats_capacity_bytes{persistentvolumeclaim="razz-database-1"}', values: 100x120}
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - {labels: '{alertname="RazzDealerDown"}', value: 1}
          - {labels: '{alertname="RazzDatabaseUnreachable"}', value: 1}
          - {labels: '{alertname="RazzDatabaseTakesNoWrites"}', value: 1}
          - {labels: '{alertname="RazzCallsFail"}', value: 1}
          - {labels: '{alertname="RazzCallsSlow"}', value: 1}
          - {labels: '{alertname="RazzCommitsSlow"}', value: 1}
          - {labels: '{alertname="RazzOverloaded"}', value: 1}
          - {labels: '{alertname="RazzAuthenticationFails"}', value: 1}
          - {labels: '{alertname="RazzHandsStuck"}', value: 1}
          - {labels: '{alertname="RazzSettlementFails"}', value: 1}
          - {labels: '{alertname="RazzCertificateExpires"}', value: 1}
          - {labels: '{alertname="RazzCredentialExpires"}', value: 1}
          - {labels: '{alertname="RazzStandbyMissing"}', value: 1}
          - {labels: '{alertname="RazzReplicationLag"}', value: 1}
          - {labels: '{alertname="RazzBackupFails"}', value: 1}
          - {labels: '{alertname="RazzDiskFull"}', value: 1}

  - name: all dealers are gone, and the last backup is three days old
    interval: 3m
    input_series:
      - {series: 'up{job="razz-dealer", instance="a"}', values: 0x1440}
      - series: barman_cloud_cloudnative_pg_io_last_available_backup_timestamp{pod="razz-database-1"}
        values: 0x1440
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3d
        exp_samples:
          - {labels: '{alertname="RazzDown"}', value: 1}
          - {labels: '{alertname="RazzDealerDown"}', value: 1}
          - {labels: '{alertname="RazzBackupFails"}', value: 1}

  - name: no dealer exists
    interval: 1m
    input_series: []
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="RazzDown"}', value: 1}

  - name: one installation is well, and so is the old database of the other one
    interval: 3m
    input_series:
      - {series: 'up{job="razz-dealer", namespace="well", instance="a"}', values: 1x1440}
      - {series: 'razz_hands_open{job="razz-dealer", namespace="well", instance="a"}', values: 0x1440}
      - {series: 'up{job="razz-dealer", namespace="broken", instance="b"}', values: 0x1440}
      - {series: 'cnpg_pg_replication_streaming_replicas{namespace="broken", pod="razz-database-1"}', values: 2x1440}
      - {series: 'cnpg_pg_replication_streaming_replicas{namespace="broken", pod="razz-restored-1"}', values: 1x1440}
      - series: 'barman_cloud_cloudnative_pg_io_last_available_backup_timestamp{namespace="broken",
          pod="razz-database-1"}'
        values: 0+180x1440
      - series: 'barman_cloud_cloudnative_pg_io_last_available_backup_timestamp{namespace="broken",
          pod="razz-restored-1"}'
        values: 0x1440
    promql_expr_test:
      - expr: count by (alertname, namespace, database) (ALERTS{alertstate="firing"})
        eval_time: 3d
        exp_samples:
          - {labels: '{alertname="RazzDown", namespace="broken"}', value: 1}
          - {labels: '{alertname="RazzDealerDown", namespace="broken"}', value: 1}
          - {labels: '{alertname="RazzStandbyMissing", namespace="broken", database="razz-restored"}', value: 1}
          - {labels: '{alertname="RazzBackupFails", namespace="broken", database="razz-restored"}', value: 1}

  - name: each fault of the log has its own alert
    interval: 1m
    input_series:
      # The log has stopped.
      - {series: 'razz_log_keys{job="razz-dealer", namespace="stuck", instance="a"}', values: 1x30}
      - {series: 'razz_log_size{job="razz-dealer", namespace="stuck", instance="a"}', values: 9x30}
      - {series: 'razz_log_signed_size{job="razz-dealer", namespace="stuck", instance="a"}', values: 9x30}
      - {series: 'razz_log_lag_seconds{job="razz-dealer", namespace="stuck", instance="a"}', values: 0+60x30}
      # A fork stops the log too.
      - {series: 'razz_log_forked{job="razz-dealer", namespace="forked", instance="a"}', values: 1x30}
      - {series: 'razz_log_lag_seconds{job="razz-dealer", namespace="forked", instance="a"}', values: 0+60x30}
      - {series: 'razz_log_forked{job="razz-dealer", namespace="forked", instance="b"}', values: 0x30}
      # The dealer that saw the fork was restarted.
      - {series: 'razz_log_forked{job="razz-dealer", namespace="restarted", instance="a"}', values: 0 1 0x28}
      # One dealer has no key.
      - {series: 'razz_log_keys{job="razz-dealer", namespace="one-key", instance="a"}', values: 1x30}
      - {series: 'razz_log_signed_size{job="razz-dealer", namespace="one-key", instance="a"}', values: 9x30}
      - {series: 'razz_log_keys{job="razz-dealer", namespace="one-key", instance="b"}', values: 0x30}
      # A log without a key can lag too.
      - {series: 'razz_log_keys{job="razz-dealer", namespace="no-key", instance="a"}', values: 0x30}
      - {series: 'razz_log_size{job="razz-dealer", namespace="no-key", instance="a"}', values: 9x30}
      - {series: 'razz_log_signed_size{job="razz-dealer", namespace="no-key", instance="a"}', values: 0x30}
      - {series: 'razz_log_lag_seconds{job="razz-dealer", namespace="no-key", instance="a"}', values: 0+60x30}
      # Nobody has run `tlog start`.
      - {series: 'razz_log_keys{job="razz-dealer", namespace="unstarted", instance="a"}', values: 1x30}
      - {series: 'razz_log_size{job="razz-dealer", namespace="unstarted", instance="a"}', values: 9x30}
      - {series: 'razz_log_signed_size{job="razz-dealer", namespace="unstarted", instance="a"}', values: 0x30}
      - {series: 'razz_log_lag_seconds{job="razz-dealer", namespace="unstarted", instance="a"}', values: 0+60x30}
      # There is nothing to sign yet.
      - {series: 'razz_log_keys{job="razz-dealer", namespace="empty", instance="a"}', values: 1x30}
      - {series: 'razz_log_size{job="razz-dealer", namespace="empty", instance="a"}', values: 0x30}
      - {series: 'razz_log_signed_size{job="razz-dealer", namespace="empty", instance="a"}', values: 0x30}
      - {series: 'razz_log_lag_seconds{job="razz-dealer", namespace="empty", instance="a"}', values: 0x30}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing", alertname=~"RazzLog.*"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="RazzLogLags", namespace="stuck"}', value: 1}
          - {labels: '{alertname="RazzLogForked", namespace="forked"}', value: 1}
          - {labels: '{alertname="RazzLogForked", namespace="restarted"}', value: 1}
          - {labels: '{alertname="RazzLogNotSigned", namespace="one-key"}', value: 1}
          - {labels: '{alertname="RazzLogNotSigned", namespace="no-key"}', value: 1}
          - {labels: '{alertname="RazzLogLags", namespace="no-key"}', value: 1}
          - {labels: '{alertname="RazzLogNotSigned", namespace="unstarted"}', value: 1}

  - name: a hold has one alert, which ends with it
    interval: 1m
    input_series:
      - {series: 'up{job="razz-dealer", instance="a"}', values: 1x30}
      - {series: 'up{job="razz-dealer", instance="b"}', values: 1x30}
      - {series: 'razz_room_held{job="razz-dealer", instance="a"}', values: 1x19 0x10}
      - {series: 'razz_room_held{job="razz-dealer", instance="b"}', values: 1x19 0x10}
      - {series: 'razz_ready{job="razz-dealer", instance="a"}', values: 0x19 1x10}
      - {series: 'razz_ready{job="razz-dealer", instance="b"}', values: 0x19 1x10}
      # One dealer has started held, and the other was running.
      - {series: 'razz_hands_open{job="razz-dealer", instance="a"}', values: _x20 0x10}
      - {series: 'razz_hands_open{job="razz-dealer", instance="b"}', values: 0x30}
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", rpc_method="DealerService/Act",
          error_type="UNAVAILABLE"}'
        values: 0+100x19 1900x10
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 19m
        exp_samples:
          - {labels: '{alertname="RazzRoomHeld"}', value: 1}
      - expr: ALERTS
        eval_time: 22m
        exp_samples: []

  - name: a stop has one alert, which ends when play resumes
    interval: 1m
    input_series:
      - {series: 'up{job="razz-dealer", instance="a"}', values: 1x120}
      - {series: 'razz_play_stopped{job="razz-dealer", instance="a"}', values: 0x9 1x90 0x20}
      - {series: 'razz_play_stopped{job="razz-dealer", instance="b"}', values: 0x9 1x90 0x20}
      - {series: 'razz_play_stopped{job="razz-dealer", namespace="brief"}', values: 0x96 1x3 0x20}
      # One hand waits for an absent player, and the platform keeps asking for deals.
      - {series: 'razz_hands_open{job="razz-dealer", instance="a"}', values: 1x120}
      - {series: 'razz_hands_finished_total{job="razz-dealer", instance="a"}', values: 0+1x9 9x110}
      - {series: 'razz_refusals_total{job="razz-dealer", instance="a", reason="PLAY_STOPPED"}', values: 0x9 0+60x90}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 100m
        exp_samples:
          - {labels: '{alertname="RazzPlayStopped"}', value: 1}
      - expr: ALERTS{alertstate="firing"}
        eval_time: 104m
        exp_samples: []
      # Play has resumed, and still no hand ends.
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 110m
        exp_samples:
          - {labels: '{alertname="RazzHandsStuck"}', value: 1}

  - name: a lapsed lease has one alert, and a brief lapse has none
    interval: 1m
    input_series:
      - {series: 'up{job="razz-dealer", instance="a"}', values: 1x100}
      - {series: 'razz_lease_lapsed{job="razz-dealer", instance="a"}', values: 0x9 1x90}
      - {series: 'razz_lease_lapsed{job="razz-dealer", instance="b"}', values: 0x9 1x90}
      - {series: 'razz_lease_lapsed{job="razz-dealer", namespace="brief"}', values: 0x99 1}
      - {series: 'razz_hands_open{job="razz-dealer", instance="a"}', values: 1x100}
      - {series: 'razz_hands_finished_total{job="razz-dealer", instance="a"}', values: 0+1x9 9x90}
    promql_expr_test:
      - expr: count by (alertname, namespace) (ALERTS{alertstate="firing"})
        eval_time: 100m
        exp_samples:
          - {labels: '{alertname="RazzLeaseLapsed"}', value: 1}

  - name: time-outs have an alert only if they are many, and a large share of the turns
    interval: 1m
    input_series:
      - series: 'razz_clocks_expired_total{job="razz-dealer", namespace="suffering", outcome="timed_out"}'
        values: 0+12x10
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", namespace="suffering",
          rpc_method="DealerService/Act", rpc_response_status_code="OK"}'
        values: 0+88x10
      - series: 'razz_clocks_expired_total{job="razz-dealer", namespace="nobody-acts", outcome="timed_out"}'
        values: 0+12x10
      - series: 'razz_clocks_expired_total{job="razz-dealer", namespace="busy", outcome="timed_out"}'
        values: 0+90x10
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", namespace="busy",
          rpc_method="DealerService/Act", rpc_response_status_code="OK"}'
        values: 0+910x10
      - series: 'razz_clocks_expired_total{job="razz-dealer", namespace="small", outcome="timed_out"}'
        values: 0+6x10
      - series: 'rpc_server_call_duration_seconds_count{job="razz-dealer", namespace="small",
          rpc_method="DealerService/Act", rpc_response_status_code="OK"}'
        values: 0+6x10
      - series: 'razz_clocks_expired_total{job="razz-dealer", namespace="small", outcome="restarted"}'
        values: 0+100x10
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing", alertname="RazzPlayersTimeOut"})
        eval_time: 10m
        exp_samples:
          - {labels: '{namespace="suffering"}', value: 1}
          - {labels: '{namespace="nobody-acts"}', value: 1}

  - name: a webhook that stays behind has one alert
    interval: 1m
    input_series:
      - {series: 'razz_webhook_lag_seconds{job="razz-dealer", webhook="down", instance="a"}', values: 0+60x10}
      - {series: 'razz_webhook_lag_seconds{job="razz-dealer", webhook="down", instance="b"}', values: 0+60x10}
      # One dealer has lost the database, and the other one posts.
      - {series: 'razz_webhook_lag_seconds{job="razz-dealer", webhook="served", instance="a"}', values: 0+60x10}
      - {series: 'razz_webhook_lag_seconds{job="razz-dealer", webhook="served", instance="b"}', values: 0x10}
      - {series: 'razz_webhook_lag_seconds{job="razz-dealer", webhook="brief", instance="a"}', values: 0x7 60+60x2}
    promql_expr_test:
      - expr: count by (webhook) (ALERTS{alertstate="firing", alertname="RazzWebhookLags"})
        eval_time: 10m
        exp_samples:
          - {labels: '{webhook="down"}', value: 1}

  - name: reports lag only if no dealer counts them
    interval: 1m
    input_series:
      - {series: 'razz_report_lag_seconds{job="razz-dealer", namespace="stuck", instance="a"}', values: 0+60x20}
      - {series: 'razz_report_lag_seconds{job="razz-dealer", namespace="stuck", instance="b"}', values: 0+60x20}
      - {series: 'razz_report_lag_seconds{job="razz-dealer", namespace="served", instance="a"}', values: 0+60x20}
      - {series: 'razz_report_lag_seconds{job="razz-dealer", namespace="served", instance="b"}', values: 2x20}
      - {series: 'razz_report_lag_seconds{job="razz-dealer", namespace="brief", instance="a"}', values: 2x10 60+60x9}
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing", alertname="RazzReportsLag"})
        eval_time: 20m
        exp_samples:
          - {labels: '{namespace="stuck"}', value: 1}

  - name: authentication fails once a second in two large rooms, and then four times as often in one
    interval: 1m
    input_series:
      - series: 'razz_refusals_total{job="razz-dealer", namespace="steady", reason="NOT_AUTHENTICATED"}'
        values: 0+60x1560
      - series: 'razz_refusals_total{job="razz-dealer", namespace="surge", reason="NOT_AUTHENTICATED"}'
        values: 0+60x1530 92040+240x30
    promql_expr_test:
      - expr: count by (namespace) (ALERTS{alertstate="firing", alertname="RazzAuthenticationFails"})
        eval_time: 26h
        exp_samples:
          - {labels: '{namespace="surge"}', value: 1}
