# A plain Prometheus rule file. The chart's PrometheusRule contains the same rules.
# `without (instance, pod)` and `keep_firing_for` keep an alert firing while the leader changes.
groups:
  - name: antipode
    rules:
      # Silences protection alerts during and after a failover, and for suspended scenarios, which have their own alert.
      - record: antipode:scenario_away
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase=~"FailingOver|FailedOver|Suspended"}) == 1
      # The alerts that an outage causes get the label `region`, so that Alertmanager can group them with the region's own.
      - record: antipode:scenario_active_region
        expr: topk without (region) (1, max without (instance, pod, role) (antipode_scenario_region{role="active"}))
      - record: antipode:scenario_previous_region
        expr: topk without (region) (1, max without (instance, pod, role) (antipode_scenario_region{role="previous"}))

      # Volumes without a copy have their own alert. The loss stops growing during an outage, while the point still ages.
      - record: antipode:scenario_rpo_missed
        expr: |
          (
            (
              max without (instance, pod, kind) (antipode_rpo_seconds{kind="current"})
                > max without (instance, pod, kind) (antipode_rpo_seconds{kind="target"})
              unless max without (instance, pod) (antipode_loss_volumes) > 0
            )
            or max without (instance, pod) (antipode_replication_age_seconds)
              > max without (instance, pod, kind) (antipode_rpo_seconds{kind="target"})
            or max without (instance, pod, replicator, method) (antipode_replicator_lag_seconds)
              > max without (instance, pod, kind) (antipode_rpo_seconds{kind="target"})
          )
          unless antipode:scenario_away
      - alert: AntipodeRPOMissed
        expr: |
          antipode:scenario_rpo_missed * ignoring (region) group_left (region) antipode:scenario_active_region
          or ignoring (region) antipode:scenario_rpo_missed
        for: 1m
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.scenario }} is missing its RPO"
          description: "The replicated data is {{ $value | humanizeDuration }} old. Run kubectl dr status: the Replicated, Feasible and ReplicatorsReady conditions show why."
          runbook: docs/runbooks/AntipodeRPOMissed.md
      # While the recovery region is down, the phase is AtRisk even before the first recovery point.
      - record: antipode:scenario_without_point
        expr: |
          max without (instance, pod, phase) (antipode_scenario_phase{phase=~"Pending|Protecting"}) == 1
          or (
            max without (instance, pod, kind) (antipode_protection_gap{kind="RecoveryRegionLost"})
            unless max without (instance, pod, kind) (antipode_rpo_seconds{kind="current"})
            unless antipode:scenario_away
          )
      - alert: AntipodeNoRecoveryPoint
        expr: antipode:scenario_without_point
        for: 15m
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.scenario }} has no verified recovery point"
          description: "The application could not be recovered if its region failed now. Run kubectl dr status: the Accepted and Replicated conditions give the cause and the fix."
          runbook: docs/runbooks/AntipodeNoRecoveryPoint.md
      - alert: AntipodeNotCovered
        expr: max without (instance, pod, condition, status) (antipode_policy_condition{condition="Covered", status!="True"}) == 1
        for: 1h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The region of {{ $labels.policy }} is not known to be fully protected"
          description: "Some namespaces or PVCs may be lost with their region. Run kubectl dr region status, then protect or ignore what it lists."
          runbook: docs/runbooks/AntipodeNotCovered.md
      - alert: AntipodeSuspended
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase="Suspended"}) == 1
        for: 24h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }} has been suspended for a day"
          description: "Nothing is replicated while spec.suspend is true. Set it to false, or delete the scenario."
          runbook: docs/runbooks/AntipodeSuspended.md
      - alert: AntipodeSpecNotAccepted
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Accepted", status="False"}) == 1
          unless max without (instance, pod, phase) (antipode_scenario_phase{phase="Pending"}) == 1
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A change to {{ $labels.scenario }} was rejected"
          description: "The previously accepted spec stays in effect. Run kubectl dr status and correct what the Accepted condition names."
          runbook: docs/runbooks/AntipodeSpecNotAccepted.md
      - record: antipode:scenario_captures_fail
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Replicated", status="False"}) == 1
          unless antipode:scenario_away
      - alert: AntipodeCapturesFail
        expr: |
          antipode:scenario_captures_fail * ignoring (region) group_left (region) antipode:scenario_active_region
          or ignoring (region) antipode:scenario_captures_fail
        for: 30m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Captures of {{ $labels.scenario }} have failed for 30 minutes"
          description: "Earlier recovery points remain usable but are ageing. Run kubectl dr status: the Replicated condition gives the cause and the fix."
          runbook: docs/runbooks/AntipodeCapturesFail.md
      - alert: AntipodeDatabaseLocked
        expr: |
          max without (instance, pod, reason) (antipode_scenario_replication{reason="DatabaseLocked"}) == 1
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A capture of {{ $labels.scenario }} has left a database locked"
          description: "The database may not accept writes, and nothing is captured. Run kubectl dr status: it names the Pod to unlock."
          runbook: docs/runbooks/AntipodeDatabaseLocked.md
      - alert: AntipodeSourceVanished
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="SourceIntact", status="False"}) == 1
          unless antipode:scenario_away
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Mass deletion detected in the source region of {{ $labels.scenario }}"
          description: "The last complete recovery point is kept. Automatic failover is blocked until you restore the objects or confirm the deletion. Run kubectl dr status for the commands."
          runbook: docs/runbooks/AntipodeSourceVanished.md
      - alert: AntipodeVolumeDataMissing
        expr: |
          max without (instance, pod) (antipode_loss_volumes) > 0
          unless antipode:scenario_away
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }}: a failover would lose everything in {{ $value }} volumes"
          description: "The newest recovery point has no good copy of their data. Run kubectl dr status for the cause. Exclude volumes that may be empty in replication.volumes.claims."
          runbook: docs/runbooks/AntipodeVolumeDataMissing.md
      - alert: AntipodeVolumeDataUnprotected
        expr: |
          count without (pvc, reason) (max without (instance, pod) (antipode_volume_unprotected))
          unless antipode:scenario_away
        for: 30m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }}: the copies of {{ $value }} PVCs may not be restorable"
          description: "The recovery region has not restored them, a restore failed, or they were copied while in use. kubectl dr status names each PVC with the cause and the fix."
          runbook: docs/runbooks/AntipodeVolumeDataUnprotected.md
      - alert: AntipodeAtRisk
        # The other kinds have their own alerts.
        expr: |
          (
            max without (instance, pod, kind) (antipode_protection_gap{kind=~"UnmetNeeds|PointIncomplete|RestoreUnsettled|NoUsablePoint|WrongCluster|StoreUnreachable|PermissionMissing|KeyNotSaved|NoBucket|HealthCheckFailed"})
            or (
              max without (instance, pod, kind) (antipode_protection_gap{kind=~"VolumeDataDamaged|CheckOverdue"})
              unless max without (instance, pod, pvc, reason) (antipode_volume_unprotected)
            )
          )
          and max without (instance, pod, phase) (antipode_scenario_phase{phase="AtRisk"}) == 1
          unless antipode:scenario_without_point
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }}: the newest recovery point would not recover the application"
          description: "It meets the RPO, but lacks something that a workload needs or cannot be used, or a region withholds a permission. Run kubectl dr status for the cause and the fix."
          runbook: docs/runbooks/AntipodeAtRisk.md
      - alert: AntipodePredictedRTOMissed
        expr: |
          max without (instance, pod, kind) (antipode_rto_seconds{kind="predicted"})
            > max without (instance, pod, kind) (antipode_rto_seconds{kind="target"})
          unless antipode:scenario_away
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A failover of {{ $labels.scenario }} is predicted to miss its RTO"
          description: "It would take up to {{ $value | humanizeDuration }}. The Feasible condition names the slowest steps: speed them up, or raise objectives.rto."
          runbook: docs/runbooks/AntipodePredictedRTOMissed.md
      - alert: AntipodeNotFeasible
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Feasible", status="False"}) == 1
          unless antipode:scenario_away
        for: 1h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Preflight checks of {{ $labels.scenario }} are failing"
          description: "A failover would fail or miss its objectives. Run kubectl dr status: the Feasible condition gives the cause and the fix."
          runbook: docs/runbooks/AntipodeNotFeasible.md
      - record: antipode:scenario_dns_not_ready
        expr: max without (instance, pod, condition, status) (antipode_scenario_condition{condition="DNSReady", status="False"}) == 1
      - alert: AntipodeDNSNotReady
        expr: |
          antipode:scenario_dns_not_ready * ignoring (region) group_left (region) antipode:scenario_active_region
          or ignoring (region) antipode:scenario_dns_not_ready
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "DNS records of {{ $labels.scenario }} are wrong or cannot be switched"
          description: "Users may be sent to the wrong region. Run kubectl dr status: the DNSReady condition gives the DNS servers' answer and the likely cause."
          runbook: docs/runbooks/AntipodeDNSNotReady.md

      - alert: AntipodeExecutionFailed
        expr: max without (instance, pod, phase) (antipode_last_execution{phase="Failed"}) == 1
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The last {{ $labels.kind }} of {{ $labels.scenario }} failed"
          description: "{{ if match `Switchover|Failback` $labels.kind }}Run kubectl dr report for the active region and the fix{{ else }}Part of the application may be missing. Run kubectl dr report, fix the failed steps and start the execution again: it continues from the current state{{ end }}."
          runbook: docs/runbooks/AntipodeExecutionFailed.md
      - record: antipode:scenario_failed_over
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase="FailedOver"}) == 1
      - alert: AntipodeUnprotectedAfterFailover
        expr: |
          antipode:scenario_failed_over * ignoring (region) group_left (region) antipode:scenario_previous_region
          or ignoring (region) antipode:scenario_failed_over
        for: 1h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }} is not protected in its new region"
          description: "Nothing has been replicated since the application moved. Run kubectl dr status to see why replication has not been reversed."
          runbook: docs/runbooks/AntipodeUnprotectedAfterFailover.md
      # States that need an administrator alert after 5 minutes, others after an hour. A running execution controls the fences.
      - record: antipode:scenario_closing
        expr: |
          max without (instance, pod, reason) (antipode_scenario_fence{reason=~"RegionClosing|RegionSilent|EarlierRegionNotFenced|NodesUnconfirmed|PodsIsolated|StandbyNotFenced"})
      - record: antipode:scenario_not_closed
        expr: |
          (
            max without (instance, pod, reason) (antipode_scenario_fence{reason=~"PersonDecides|GateClosed|NotFenced"})
            or (antipode:scenario_closing and antipode:scenario_closing offset 55m)
          )
          unless max without (instance, pod, phase) (antipode_scenario_phase{phase="FailingOver"}) == 1
      - alert: AntipodeRegionNotClosed
        expr: |
          antipode:scenario_not_closed * ignoring (region) group_left (region) antipode:scenario_previous_region
          or ignoring (region) antipode:scenario_not_closed
        for: 5m
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.scenario }} may be running in both regions (split-brain) or in neither"
          description: "The previous region is not fenced, or you must choose the active region. Run kubectl dr status and follow the Fenced condition."
          runbook: docs/runbooks/AntipodeRegionNotClosed.md

      - alert: AntipodeProofFailed
        expr: max without (instance, pod) (antipode_proof_succeeded) == 0 unless antipode:scenario_away
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The last DR test of {{ $labels.scenario }} failed"
          description: "A failover would probably fail in the same way. Run kubectl dr report for the failed step or check, fix it, then run kubectl dr test."
          runbook: docs/runbooks/AntipodeProofFailed.md
      # Before the first successful test there is no age, so count the hours during which a test was scheduled instead.
      - alert: AntipodeProofOverdue
        expr: |
          (
            max without (instance, pod) (antipode_proof_age_seconds)
            or
            3600 * count_over_time((
              max without (instance, pod) (antipode_proof_interval_seconds)
              unless max without (instance, pod) (antipode_proof_age_seconds)
            )[30d:1h])
          )
            > 2 * max without (instance, pod) (antipode_proof_interval_seconds)
          unless antipode:scenario_away
        for: 5m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No DR test of {{ $labels.scenario }} has passed for {{ $value | humanizeDuration }}"
          description: "That is more than twice the interval of scheduled tests. Run kubectl dr status to see why tests do not run or fail."
          runbook: docs/runbooks/AntipodeProofOverdue.md

      - alert: AntipodeRegionFailed
        expr: max without (instance, pod, verdict) (antipode_region_verdict{verdict="Failed"}) == 1
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Region {{ $labels.region }} is down"
          description: "Applications that are active there are unavailable. Run kubectl dr status -A for the affected scenarios. To fail over all of them, run kubectl dr region failover {{ $labels.region }} -A."
          runbook: docs/runbooks/AntipodeRegionFailed.md
      - record: antipode:region_unreachable
        expr: max without (instance, pod, verdict) (antipode_region_verdict{verdict="Unreachable"})
      # It fires as soon as a scenario counts the region as its lost source, and otherwise after 10 minutes.
      - alert: AntipodeRegionUnreachable
        expr: |
          antipode:region_unreachable == 1 and (
            max without (scenario) (
              antipode:scenario_active_region
              and ignoring (region) max without (instance, pod, kind) (antipode_protection_gap{kind="SourceLost"})
            )
            or (min_over_time(antipode:region_unreachable[10m]) == 1 and antipode:region_unreachable offset 10m == 1)
          )
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The API server of region {{ $labels.region }} is unreachable"
          description: "Nothing can be replicated from or restored into this region. If its applications are down, run kubectl dr region failover {{ $labels.region }} -A. Otherwise run kubectl dr doctor, then restore the API server or correct the kubeconfig."
          runbook: docs/runbooks/AntipodeRegionUnreachable.md
      - alert: AntipodeCredentialsExpire
        expr: max without (instance, pod, condition, status) (antipode_region_condition{condition="CredentialsCurrent", status="False"}) == 1
        for: 5m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The credentials for region {{ $labels.region }} expire within a week or have expired"
          description: "Without them nothing can be replicated from or restored into this region. Run kubectl dr doctor, then replace the kubeconfig, or repair the identity whose short-lived token is not being renewed."
          runbook: docs/runbooks/AntipodeCredentialsExpire.md
      # A region that is down has its own alert, and one that runs no application has nothing to fence.
      - alert: AntipodeFenceAgentUnresponsive
        expr: |
          max without (instance, pod, condition, status) (antipode_region_condition{condition="SelfFencing", status!="True"}) == 1
          and max without (instance, pod, condition, status) (antipode_region_condition{condition="Reachable", status="True"}) == 1
          and max without (scenario) (antipode:scenario_active_region)
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The fence agent in region {{ $labels.region }} does not answer"
          description: "If Antipode is cut off from this region, a failover cannot stop the applications there (split-brain risk). Run kubectl dr doctor."
          runbook: docs/runbooks/AntipodeFenceAgentUnresponsive.md

      - alert: AntipodeOperatorDown
        expr: absent(antipode_leader == 1) or sum(antipode_leader) < max(antipode_expected_leaders)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The Antipode operator, or one of its shards, has no leader"
          description: "Nothing is replicated, and a region failure would go undetected. Check the operator's Pods and logs."
          runbook: docs/runbooks/AntipodeOperatorDown.md
      - alert: AntipodeOperatorRestarts
        expr: changes(antipode_process_start_time_seconds[1h]) > 2
        labels: { severity: warning }
        annotations:
          summary: "The Antipode operator restarted {{ $value }} times within an hour"
          description: "Each restart interrupts captures, and alerts with a pending period may never fire. Check why the container terminated; a common cause is its memory limit."
          runbook: docs/runbooks/AntipodeOperatorRestarts.md
