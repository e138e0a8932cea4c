# Run with: promtool test rules alerts_test.yml
# Each alert must fire for the job "predastore" after its delay, and not for "predastore-ok".
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      - series: predastore_cluster_health_status{job="predastore",instance="n1"}
        values: 2+0x60
      - series: predastore_cluster_health_status{job="predastore-ok",instance="n1"}
        values: 1+0x60
    alert_rule_test:
      - {alertname: PredastoreUnavailable, eval_time: 1m, exp_alerts: []}
      - alertname: PredastoreUnavailable
        eval_time: 4m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: Data or metadata of predastore is unreadable on at least one node.
              runbook: guides/troubleshooting.md#status-messages

  - interval: 1m
    input_series:
      - series: up{job="predastore",instance="n1"}
        values: 0+0x60
      - series: up{job="predastore-ok",instance="n1"}
        values: 0+0x60
      - series: up{job="predastore",instance="n2"}
        values: 0+0x60
      - series: up{job="predastore-ok",instance="n2"}
        values: 1+0x60
    alert_rule_test:
      - {alertname: PredastoreAllNodesDown, eval_time: 1m, exp_alerts: []}
      - alertname: PredastoreAllNodesDown
        eval_time: 4m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: No node of predastore can be scraped. Check the nodes and the certificates.
              runbook: guides/nodes.md#a-node-is-down

  - interval: 1m
    input_series:
      - series: predastore_heal_unrepairable_chunks{job="predastore",instance="n1"}
        values: 1+0x60
      - series: predastore_heal_unrepairable_chunks{job="predastore-acknowledged"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore-acknowledged",code="data_lost"}
        values: 1+0x60
      - series: predastore_heal_unrepairable_chunks{job="predastore-again"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore-again",code="data_lost"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore-again",code="data_damaged"}
        values: 1+0x60
      - series: predastore_heal_unrepairable_chunks{job="predastore-ok",instance="n1"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreUnrepairableData, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreUnrepairableData
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: Chunks in predastore have too few intact shards.
              runbook: guides/drives.md#objects-are-damaged-beyond-repair
          - exp_labels: {job: predastore-again, severity: critical}
            exp_annotations:
              summary: Chunks in predastore-again have too few intact shards.
              runbook: guides/drives.md#objects-are-damaged-beyond-repair

  - interval: 1m
    input_series:
      - series: predastore_cluster_drives{job="predastore",instance="n1",state="full"}
        values: 1+0x60
      - series: predastore_cluster_drives{job="predastore-ok",instance="n1",state="full"}
        values: 0+0x60
      - series: predastore_cluster_drives{job="predastore",instance="n1",state="ok"}
        values: 2+0x60
      - series: predastore_cluster_drives{job="predastore-ok",instance="n1",state="ok"}
        values: 3+0x60
    alert_rule_test:
      - {alertname: PredastoreDriveFull, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreDriveFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: A drive in predastore is full.
              runbook: guides/drives.md#a-drive-is-full

  - interval: 1m
    input_series:
      - series: predastore_cluster_health_status{job="predastore",instance="n1"}
        values: 1+0x60
      - series: predastore_cluster_health_status{job="predastore-ok",instance="n1"}
        values: 0+0x60
      - series: predastore_health_check{job="predastore",code="a",severity="error",muted="true"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore",code="b",severity="unknown",muted="false"}
        values: 1+0x60
      - series: predastore_cluster_health_status{job="predastore-muted",instance="n1"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore-muted",code="a",severity="error",muted="true"}
        values: 1+0x60
    alert_rule_test:
      - {alertname: PredastoreDegraded, eval_time: 14m, exp_alerts: []}
      - alertname: PredastoreDegraded
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: Cluster predastore is degraded.
              runbook: guides/troubleshooting.md#status-messages

  - interval: 1m
    input_series:
      - series: predastore_health_check{job="predastore",code="clock_wrong",resource="n1",severity="warning",muted="false"}
        values: 1+0x70
      - series: predastore_health_check{job="predastore",code="drive_near_full",resource="n1",severity="warning",muted="true"}
        values: 1+0x70
      - series: predastore_cluster_drives{job="predastore",state="near_full"}
        values: 1+0x70
    alert_rule_test:
      - {alertname: PredastoreDriveNearlyFull, eval_time: 62m, exp_alerts: []}
      - {alertname: PredastoreHealthWarning, eval_time: 59m, exp_alerts: []}
      - alertname: PredastoreHealthWarning
        eval_time: 62m
        exp_alerts:
          - exp_labels: {job: predastore, code: clock_wrong, resource: n1, severity: info}
            exp_annotations:
              summary: Cluster predastore reports clock_wrong for n1.
              runbook: guides/troubleshooting.md#status-messages

  - interval: 1m
    input_series:
      - series: up{job="predastore",instance="n1"}
        values: 0+0x60
      - series: up{job="predastore-ok",instance="n1"}
        values: 1+0x60
    alert_rule_test:
      - {alertname: PredastoreNodeDown, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreNodeDown
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, instance: n1, severity: warning}
            exp_annotations:
              summary: Node n1 cannot be scraped.
              runbook: guides/nodes.md#a-node-is-down

  - interval: 1m
    input_series:
      - series: predastore_cluster_drives{job="predastore",instance="n1",state="failed"}
        values: 1+0x60
      - series: predastore_cluster_drives{job="predastore-ok",instance="n1",state="failed"}
        values: 0+0x60
      - series: predastore_cluster_drives{job="predastore",instance="n1",state="ok"}
        values: 2+0x60
      - series: predastore_cluster_drives{job="predastore-ok",instance="n1",state="ok"}
        values: 3+0x60
    alert_rule_test:
      - {alertname: PredastoreDriveFailed, eval_time: 1m, exp_alerts: []}
      - alertname: PredastoreDriveFailed
        eval_time: 4m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: A drive in predastore has failed.
              runbook: guides/drives.md#replace-a-failed-drive

  - interval: 1m
    input_series:
      - series: predastore_drive_suspect{job="predastore",instance="n1",drive="d1"}
        values: 1+0x60
      - series: predastore_drive_suspect{job="predastore",instance="n1",drive="d2"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreDriveSuspect, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreDriveSuspect
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, instance: n1, drive: d1, severity: warning}
            exp_annotations:
              summary: Drive d1 of n1 has damaged data, and is being scrubbed.
              runbook: guides/drives.md#a-drive-has-damaged-data

  - interval: 1m
    input_series:
      - series: predastore_metadata_damage_found{job="predastore",instance="n1"}
        values: 1+0x60
      - series: predastore_metadata_damage_found{job="predastore",instance="n2"}
        values: 0+0x60
      - series: predastore_voter_delay_seconds{job="predastore",instance="n1",voter="n2"}
        values: 1+0x60
      - series: predastore_voter_delay_seconds{job="predastore",instance="n1",voter="n3"}
        values: 0.01+0x60
    alert_rule_test:
      - alertname: PredastoreMetadataDamaged
        eval_time: 3m
        exp_alerts:
          - exp_labels: {job: predastore, instance: n1, severity: warning}
            exp_annotations:
              summary: n1 has found damaged metadata. Check its disk.
              runbook: guides/troubleshooting.md#slow-or-damaged-metadata
      - {alertname: PredastoreVoterSlow, eval_time: 9m, exp_alerts: []}
      - alertname: PredastoreVoterSlow
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: predastore, voter: n2, severity: warning}
            exp_annotations:
              summary: Voter n2 of predastore is slow.
              runbook: guides/troubleshooting.md#slow-or-damaged-metadata

  - interval: 1m
    input_series:
      - series: predastore_scrub_overdue{job="predastore",instance="n1",drive="d1"}
        values: 1+0x60
      - series: predastore_scrub_overdue{job="predastore",instance="n1",drive="d2"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreScrubOverdue, eval_time: 29m, exp_alerts: []}
      - alertname: PredastoreScrubOverdue
        eval_time: 32m
        exp_alerts:
          - exp_labels: {job: predastore, instance: n1, drive: d1, severity: warning}
            exp_annotations:
              summary: Drive d1 of n1 has not completed a scrub for two periods.
              runbook: guides/drives.md#scrub

  - interval: 1m
    input_series:
      - series: predastore_cluster_drives{job="predastore",instance="n1",state="near_full"}
        values: 1+0x60
      - series: predastore_cluster_drives{job="predastore-ok",instance="n1",state="near_full"}
        values: 0+0x60
      - series: predastore_cluster_drives{job="predastore",instance="n1",state="ok"}
        values: 2+0x60
      - series: predastore_cluster_drives{job="predastore-ok",instance="n1",state="ok"}
        values: 3+0x60
    alert_rule_test:
      - {alertname: PredastoreDriveNearlyFull, eval_time: 14m, exp_alerts: []}
      - alertname: PredastoreDriveNearlyFull
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: A drive in predastore is nearly full.
              runbook: guides/drives.md#a-drive-is-full

  - interval: 1m
    input_series:
      - series: predastore_health_check{job="predastore",code="bucket_quota",resource="logs",severity="warning",muted="false"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore",code="bucket_quota",resource="cache",severity="warning",muted="true"}
        values: 1+0x60
      - series: predastore_health_check{job="predastore",code="account_quota",resource="research",severity="warning",muted="false"}
        values: 1+0x60
    alert_rule_test:
      - alertname: PredastoreAccountAtQuota
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, resource: research, severity: warning}
            exp_annotations:
              summary: Account research of predastore has reached its quota.
              runbook: guides/troubleshooting.md#status-messages
      - {alertname: PredastoreBucketAtQuota, eval_time: 14m, exp_alerts: []}
      - alertname: PredastoreBucketAtQuota
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, resource: logs, severity: warning}
            exp_annotations:
              summary: Bucket logs of predastore has reached its quota.
              runbook: guides/troubleshooting.md#status-messages

  - interval: 1m
    input_series:
      - series: predastore_capacity_writable_bytes{job="predastore",instance="n1"}
        values: 4000-1x90
      - series: predastore_capacity_writable_bytes{job="predastore-ok",instance="n1"}
        values: 5000-1x90
    alert_rule_test:
      - {alertname: PredastoreSpaceRunningOut, eval_time: 50m, exp_alerts: []}
      - alertname: PredastoreSpaceRunningOut
        eval_time: 80m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: At the current rate, predastore rejects writes within three days.
              runbook: guides/drives.md#a-drive-is-full

  - interval: 1m
    input_series:
      - series: predastore_pool_writable_bytes{job="predastore",instance="n1",pool="ssd"}
        values: 9+0x60
      - series: predastore_pool_usable_bytes{job="predastore",instance="n1",pool="ssd"}
        values: 100+0x60
      - series: predastore_pool_in_use{job="predastore",instance="n1",pool="ssd"}
        values: 1+0x60
      - series: predastore_pool_writable_bytes{job="predastore",instance="n1",pool="unused"}
        values: 9+0x60
      - series: predastore_pool_usable_bytes{job="predastore",instance="n1",pool="unused"}
        values: 100+0x60
      - series: predastore_pool_in_use{job="predastore",instance="n1",pool="unused"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastorePoolNearlyFull, eval_time: 14m, exp_alerts: []}
      - alertname: PredastorePoolNearlyFull
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, pool: ssd, severity: warning}
            exp_annotations:
              summary: Less than 10 % of pool ssd in predastore is writable.
              runbook: guides/drives.md#a-drive-is-full

  - interval: 1m
    input_series:
      - series: predastore_repair_pending_chunks{job="predastore",instance="n1"}
        values: 9+0x60
      - series: predastore_repair_pending_chunks{job="predastore-ok",instance="n1"}
        values: 9+0x60
      - series: predastore_heal_chunks_total{job="predastore",instance="n1"}
        values: 5+0x60
      - series: predastore_heal_chunks_total{job="predastore-ok",instance="n1"}
        values: 5+1x60
    alert_rule_test:
      - {alertname: PredastoreRepairStalled, eval_time: 29m, exp_alerts: []}
      - alertname: PredastoreRepairStalled
        eval_time: 32m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: Repair in predastore makes no progress.
              runbook: guides/drives.md#repair-does-not-finish

  - interval: 1m
    input_series:
      - series: predastore_s3_requests_total{job="predastore",instance="n1",code="200"}
        values: 0+94x60
      - series: predastore_s3_requests_total{job="predastore-ok",instance="n1",code="200"}
        values: 0+76x60
      - series: predastore_s3_requests_total{job="predastore",instance="n1",code="501"}
        values: 0+0x60
      - series: predastore_s3_requests_total{job="predastore-ok",instance="n1",code="501"}
        values: 0+20x60
      - series: predastore_s3_requests_total{job="predastore",instance="n1",code="503"}
        values: 0+6x60
      - series: predastore_s3_requests_total{job="predastore-ok",instance="n1",code="503"}
        values: 0+4x60
    alert_rule_test:
      - {alertname: PredastoreHighErrorRate, eval_time: 9m, exp_alerts: []}
      - alertname: PredastoreHighErrorRate
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: More than 5% of the S3 requests to predastore fail.
              runbook: guides/troubleshooting.md#s3-errors

  - interval: 1m
    input_series:
      - series: predastore_journal_failing{job="predastore",instance="n1"}
        values: 1+0x60
      - series: predastore_journal_failing{job="predastore-ok",instance="n1"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreJournalFailing, eval_time: 9m, exp_alerts: []}
      - alertname: PredastoreJournalFailing
        eval_time: 12m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: predastore fails to copy its metadata to the data drives.
              runbook: guides/metadata.md#the-metadata-journal-has-stalled

  - interval: 1m
    input_series:
      - series: predastore_backup_failing{job="predastore",instance="n1"}
        values: 1+0x60
      - series: predastore_backup_failing{job="predastore-ok",instance="n1"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreBackupFailing, eval_time: 29m, exp_alerts: []}
      - alertname: PredastoreBackupFailing
        eval_time: 32m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: Scheduled metadata backups of predastore fail.
              runbook: guides/metadata.md#back-up-the-metadata

  - interval: 1m
    input_series:
      - series: predastore_kms_unexported_versions{job="predastore",instance="n1"}
        values: 1+0x90
      - series: predastore_kms_unexported_versions{job="predastore-ok",instance="n1"}
        values: 0+0x90
    alert_rule_test:
      - {alertname: PredastoreKeyringNotExported, eval_time: 59m, exp_alerts: []}
      - alertname: PredastoreKeyringNotExported
        eval_time: 62m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: predastore uses a master key that has not been exported.
              runbook: guides/secrets.md#the-recovery-secret

  - interval: 1m
    input_series:
      - series: predastore_kms_nodes_missing_keys{job="predastore",instance="n1"}
        values: 0+0x60
      - series: predastore_kms_nodes_without_vault{job="predastore",instance="n1"}
        values: 3+0x60
    alert_rule_test:
      - {alertname: PredastoreMasterKeyUnavailable, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreMasterKeyUnavailable
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: Nodes of predastore lack a master key or cannot use Vault.
              runbook: guides/encryption.md#failures

  - interval: 1m
    input_series:
      - series: predastore_backup_age_seconds{job="predastore",instance="n1"}
        values: 176400+0x60
      - series: predastore_backup_age_seconds{job="predastore-ok",instance="n1"}
        values: 169200+0x60
    alert_rule_test:
      - {alertname: PredastoreBackupStale, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreBackupStale
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: The last verified metadata backup of predastore is too old.
              runbook: guides/metadata.md#back-up-the-metadata

  - interval: 1m
    input_series:
      - series: predastore_certificate_end_timestamp_seconds{job="predastore",instance="n1"}
        values: 2505600+0x60
      - series: predastore_certificate_end_timestamp_seconds{job="predastore-ok",instance="n1"}
        values: 2678400+0x60
    alert_rule_test:
      - {alertname: PredastoreNodeCertificateExpiring, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreNodeCertificateExpiring
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, instance: n1, severity: warning}
            exp_annotations:
              summary: The node certificate of n1 expires within 30 days.
              runbook: guides/secrets.md#renew-certificates

  - interval: 1m
    input_series:
      - series: predastore_s3_certificate_end_timestamp_seconds{job="predastore",instance="n1"}
        values: 1123200+0x60
      - series: predastore_s3_certificate_end_timestamp_seconds{job="predastore-ok",instance="n1"}
        values: 1296000+0x60
    alert_rule_test:
      - {alertname: PredastoreS3CertificateExpiring, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreS3CertificateExpiring
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, instance: n1, severity: warning}
            exp_annotations:
              summary: The S3 certificate of n1 expires within 14 days.
              runbook: guides/secrets.md#renew-certificates

  - interval: 1m
    input_series:
      - series: predastore_notification_oldest_event_age_seconds{job="predastore",instance="n1",target="app"}
        values: 310+60x60
      - series: predastore_notification_oldest_event_age_seconds{job="predastore-ok",instance="n1",target="app"}
        values: 20+0x60
    alert_rule_test:
      - {alertname: PredastoreNotificationsDelayed, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreNotificationsDelayed
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, target: app, severity: warning}
            exp_annotations:
              summary: Events of predastore for target app are delayed.
              runbook: guides/notifications.md#troubleshooting

  - interval: 1m
    input_series:
      - series: predastore_notification_full_buckets{job="predastore",instance="n1"}
        values: 0 0 0 0 1+0x60
      - series: predastore_notification_full_buckets{job="predastore-ok",instance="n1"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreNotificationBacklogFull, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreNotificationBacklogFull
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: A full event backlog in predastore drops events or rejects writes.
              runbook: guides/notifications.md#troubleshooting

  - interval: 1m
    input_series:
      - series: predastore_notification_lost_events_total{job="predastore",instance="n1"}
        values: 0+0x4 3+0x90
      - series: predastore_notification_lost_events_total{job="predastore-ok",instance="n1"}
        values: 3+0x95
    alert_rule_test:
      - {alertname: PredastoreNotificationsLost, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreNotificationsLost
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: critical}
            exp_annotations:
              summary: predastore lost or discarded events in the last hour.
              runbook: guides/notifications.md#troubleshooting
      - {alertname: PredastoreNotificationsLost, eval_time: 70m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: predastore_notification_rejected_events_total{job="predastore",instance="n1"}
        values: 0+0x4 3+0x90
      - series: predastore_notification_rejected_events_total{job="predastore-ok",instance="n1"}
        values: 3+0x95
    alert_rule_test:
      - {alertname: PredastoreNotificationsRejected, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreNotificationsRejected
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: A target of predastore rejected events in the last hour.
              runbook: guides/notifications.md#troubleshooting
      - {alertname: PredastoreNotificationsRejected, eval_time: 70m, exp_alerts: []}

  - interval: 1m
    input_series:
      - series: predastore_standby_lag_seconds{job="predastore",instance="n1"}
        values: 900+0x60
      - series: predastore_standby_lag_seconds{job="predastore-ok",instance="n1"}
        values: 2+0x60
    alert_rule_test:
      - {alertname: PredastoreStandbyLagging, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreStandbyLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: The copy in the standby predastore is more than 10 minutes old.
              runbook: guides/second_site.md#standby-problems

  - interval: 1m
    input_series:
      - series: predastore_standby_failing_buckets{job="predastore",instance="n1"}
        values: 1+0x60
      - series: predastore_standby_failing_buckets{job="predastore-ok",instance="n1"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreStandbyFailing, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreStandbyFailing
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, severity: warning}
            exp_annotations:
              summary: The standby predastore cannot copy some changes.
              runbook: guides/second_site.md#standby-problems

  - interval: 1m
    input_series:
      - series: predastore_replication_lag_seconds{job="predastore",instance="n1",target="dr"}
        values: 901+0x60
      - series: predastore_replication_lag_seconds{job="predastore-ok",instance="n1",target="dr"}
        values: 900+0x60
    alert_rule_test:
      - {alertname: PredastoreReplicationLagging, eval_time: 4m, exp_alerts: []}
      - alertname: PredastoreReplicationLagging
        eval_time: 7m
        exp_alerts:
          - exp_labels: {job: predastore, target: dr, severity: warning}
            exp_annotations:
              summary: Replication of predastore to target dr is more than 15 minutes behind.
              runbook: guides/second_site.md#replication-problems

  - interval: 1m
    input_series:
      - series: predastore_replication_paused_destinations{job="predastore",instance="n1",target="dr"}
        values: 1+0x60
      - series: predastore_replication_failing_destinations{job="predastore",instance="n1",target="dr"}
        values: 0+0x60
      - series: predastore_replication_paused_destinations{job="predastore-ok",instance="n1",target="dr"}
        values: 0+0x60
      - series: predastore_replication_failing_destinations{job="predastore-ok",instance="n1",target="dr"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreReplicationStopped, eval_time: 14m, exp_alerts: []}
      - alertname: PredastoreReplicationStopped
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, target: dr, severity: warning}
            exp_annotations:
              summary: Replication of predastore to target dr is paused or failing.
              runbook: guides/second_site.md#replication-problems

  - interval: 1m
    input_series:
      - series: predastore_replication_failed_changes{job="predastore",instance="n1",target="dr"}
        values: 1+0x60
      - series: predastore_replication_skipped_versions{job="predastore",instance="n1",target="dr"}
        values: 0+0x60
      - series: predastore_replication_lost_deletes{job="predastore",instance="n1",target="dr"}
        values: 0+0x60
      - series: predastore_replication_failed_changes{job="predastore-ok",instance="n1",target="dr"}
        values: 0+0x60
      - series: predastore_replication_skipped_versions{job="predastore-ok",instance="n1",target="dr"}
        values: 0+0x60
      - series: predastore_replication_lost_deletes{job="predastore-ok",instance="n1",target="dr"}
        values: 0+0x60
    alert_rule_test:
      - {alertname: PredastoreReplicationIncomplete, eval_time: 14m, exp_alerts: []}
      - alertname: PredastoreReplicationIncomplete
        eval_time: 17m
        exp_alerts:
          - exp_labels: {job: predastore, target: dr, severity: warning}
            exp_annotations:
              summary: Replication of predastore to target dr omits some changes.
              runbook: guides/second_site.md#replication-problems
