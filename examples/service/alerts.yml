# Alert rules for lockstepd. Name this file under `rule_files` in prometheus.yml, and scrape each
# server, because only leaders know which members are down:
#
#   scrape_configs:
#     - job_name: lockstep
#       scheme: https
#       tls_config: {ca_file: ca.crt, cert_file: monitor.crt, key_file: monitor.key}
#       static_configs:
#         - targets: [lock-a1.example.com:7400, lock-b1.example.com:7400, lock-c1.example.com:7400]
#
# Give each cluster a job of its own.
groups:
  - name: lockstep
    rules:
      - alert: LockstepServerUnreachable
        expr: >-
          up{job=~".*lockstep.*"} == 0
          or (up == 0 and on (job, instance) last_over_time(lockstep_build_info[1d]))
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Prometheus cannot scrape {{ $labels.instance }}.
          description: The server is down or cut off, or a certificate was refused. Read its log.

      - alert: LockstepNoLeader
        expr: min without (shard) (lockstep_has_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} knows no leader, so it cannot grant or renew."
          description: It reaches no majority, or it was removed. Type `lockstepctl status`.

      - alert: LockstepMemberDown
        expr: min without (instance, shard) (lockstep_member_up) == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} does not answer a leader.
          description: Start it, or replace it. `lockstepctl status` shows its address.

      - alert: LockstepMemberStuck
        expr: >-
          count without (instance, shard) (
            lockstep_member_stored_index < ignoring (member) group_left () lockstep_commit_index
            and changes(lockstep_member_stored_index[3m]) == 0
            and lockstep_member_up == 1
          )
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Member {{ $labels.member }} answers, but stores no new entries.
          description: Its disk may hang. Read its log.

      # A cluster of one server is taken to be meant so. One of two servers is never tolerant.
      - alert: LockstepNoFaultTolerance
        expr: >-
          min without (instance, shard) (
            lockstep_spare_voters < 1 and lockstep_voters + lockstep_learners > 1
          )
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: The loss of one more voter stops the lock service.
          description: Bring voters back, or add some. Type `lockstepctl status`.

      - alert: LockstepLearnerForgotten
        expr: max without (instance, shard) (lockstep_learners and lockstep_is_leader == 1) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Members without a vote: {{ $value }}."
          description: They add no fault tolerance. Type `lockstepctl member add ID`, or remove them.

      - alert: LockstepShardsDisagree
        expr: max without (instance) (lockstep_uneven_members) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A member belongs to, or votes in, only some shards.
          description: A change of members was interrupted. `lockstepctl status` says how to finish it.

      # The counter covers all shards. Restarting five servers in turn stays below the limit.
      - alert: LockstepLeadersKeepChanging
        expr: increase(lockstep_leader_changes_total[15m]) >= 6 * count without (shard) (lockstep_has_leader)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps seeing new leaders."
          description: The network or the disks may be too slow for --election-timeout.

      - alert: LockstepSlowDisk
        expr: histogram_quantile(0.9, rate(lockstep_disk_sync_seconds_bucket[5m])) > 0.25
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A tenth of the syncs of {{ $labels.instance }} take over 250 ms.
          description: Each grant waits for the disks of a majority.

      - alert: LockstepCallsFail
        expr: sum without (call) (increase(lockstep_requests_total{status=~"429|503|504", call!="health"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} keeps answering with status {{ $labels.status }}."
          description: 429 is a limit. 503 and 504 are an overload, an outage, or the quiet time after a restore.

      # Lower this limit if your certificates are renewed later than 14 days before their end.
      - alert: LockstepCertificateExpiresSoon
        expr: (lockstep_certificate_expiry_timestamp_seconds - time() > 0) < 14 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: >-
            The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires in
            {{ $value | humanizeDuration }}.
          description: Replace it, and type `systemctl reload lockstepd`.

      # Prometheus refuses an expired certificate, so this rule uses the last scrape that worked.
      - alert: LockstepCertificateExpired
        expr: last_over_time(lockstep_certificate_expiry_timestamp_seconds[1d]) <= time()
        labels: {severity: critical}
        annotations:
          summary: The {{ $labels.certificate }} certificate of {{ $labels.instance }} has expired.
          description: Nobody can connect. Replace it, and type `systemctl reload lockstepd`.

      - alert: LockstepCertificateDoesNotFit
        expr: lockstep_certificate_fits == 0 and max without (shard) (lockstep_voters + lockstep_learners) != 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Other servers refuse the certificate of {{ $labels.instance }}.
          description: Its log says why.

      - alert: LockstepCertificateReloadFailed
        expr: lockstep_certificate_reload_failed == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has refused its new TLS files, and uses the old ones."
          description: Its log says why. Repair the files before the next restart.
