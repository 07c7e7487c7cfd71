# Rules as Prometheus itself reads them; the PrometheusRule of the chart holds the same.
# `without (instance, pod)` makes an alert outlive the replica that measured it, and `keep_firing_for` the moments until
# the next one does.
groups:
  - name: antipode
    rules:
      # An application that is moving, or has moved, is not protected where it was: what is known of that is of no interest.
      # One whose protection rests on purpose has an alert of its own.
      - record: antipode:scenario_away
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase=~"FailingOver|FailedOver|Suspended"}) == 1

      - alert: AntipodeRPOMissed
        expr: |
          max without (instance, pod, kind) (antipode_rpo_seconds{kind="current"})
            > max without (instance, pod, kind) (antipode_rpo_seconds{kind="target"})
          unless antipode:scenario_away
        for: 1m
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.scenario }} would lose more than its RPO allows"
          description: "Its newest verified recovery point is {{ $value | humanizeDuration }} old. See why captures fail, or take too long: the conditions Replicated and Feasible of the DRScenario say so."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeRPOMissed.md
      - alert: AntipodeNoRecoveryPoint
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase=~"Pending|Protecting"}) == 1
        for: 15m
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.scenario }} has no verified recovery point"
          description: "If its region were lost now, nothing could be recovered. See the conditions Accepted and Replicated of the DRScenario, and do what they say."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeNoRecoveryPoint.md
      - alert: AntipodeSuspended
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase="Suspended"}) == 1
        for: 24h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }} has not been protected for a day, because it is suspended"
          description: "Nothing is copied while spec.suspend of the DRScenario is true. Set it to false when that is not meant any more, or delete the scenario."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeSuspended.md
      - alert: AntipodeSpecNotAccepted
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Accepted", status="False"}) == 1
          unless max without (instance, pod, phase) (antipode_scenario_phase{phase="Pending"}) == 1
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A change of {{ $labels.scenario }} is not in force"
          description: "The spec that was accepted before goes on protecting it. Correct what the condition Accepted of the DRScenario names."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeSpecNotAccepted.md
      - alert: AntipodeCapturesFail
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Replicated", status="False"}) == 1
          unless antipode:scenario_away
        for: 30m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "No new recovery point of {{ $labels.scenario }} could be made or verified for half an hour"
          description: "Earlier points stay in force and get older. The condition Replicated of the DRScenario has the cause and the remedy."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeCapturesFail.md
      - alert: AntipodeSourceVanished
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="SourceIntact", status="False"}) == 1
          unless antipode:scenario_away
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Much of {{ $labels.scenario }} has vanished from its source"
          description: "The point that has it is kept, and no failover starts by itself until somebody says whether it was meant. The condition SourceIntact of the DRScenario has the commands."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeSourceVanished.md
      - alert: AntipodeVolumeDataMissing
        expr: |
          max without (instance, pod, data) (antipode_volume_claims{data="missing"}) > 0
          unless antipode:scenario_away
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }}: {{ $value }} volume claims would come back empty"
          description: "Their data is in no recovery point. See status.volumes of the DRScenario for why; exclude in replication.volumes.claims what may be empty."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeVolumeDataMissing.md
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
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeVolumeDataUnprotected.md
      - alert: AntipodePredictedRTOMissed
        expr: |
          max without (instance, pod, kind) (antipode_rto_seconds{kind="predicted"})
            > max without (instance, pod, kind) (antipode_rto_seconds{kind="target"})
          unless antipode:scenario_away
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "A failover of {{ $labels.scenario }} would take longer than its RTO"
          description: "It would typically take {{ $value | humanizeDuration }}. The condition Feasible of the DRScenario says where the time goes: shorten that, or allow more in objectives.rto."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodePredictedRTOMissed.md
      - alert: AntipodeNotFeasible
        expr: |
          max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Feasible", status="False"}) == 1
          unless antipode:scenario_away
        for: 1h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }} could not be recovered as wished"
          description: "A failover would run into something that can be mended now. The condition Feasible of the DRScenario names it, with the remedy."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeNotFeasible.md
      - alert: AntipodeDNSNotReady
        expr: max without (instance, pod, condition, status) (antipode_scenario_condition{condition="DNSReady", status="False"}) == 1
        for: 15m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Names of {{ $labels.scenario }} do not lead where they should, or could not be moved"
          description: "The condition DNSReady of the DRScenario says what the DNS servers answer, and why."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeDNSNotReady.md

      - alert: AntipodeExecutionFailed
        expr: max without (instance, pod, phase) (antipode_last_execution{phase="Failed"}) == 1
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The last {{ $labels.kind }} of {{ $labels.scenario }} failed"
          description: "{{ if match `Switchover|Failback` $labels.kind }}The message of the DRExecution says where the application is, and what to mend{{ else }}Part of the application may be missing. Remove the cause that the failed steps of the DRExecution name, and create another one: it goes on from what is there{{ end }}."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeExecutionFailed.md
      - alert: AntipodeUnprotectedAfterFailover
        expr: max without (instance, pod, phase) (antipode_scenario_phase{phase="FailedOver"}) == 1
        for: 1h
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }} has moved, and nothing protects it where it runs"
          description: "Nothing has been copied since the move. Copying turns round once the region that was left is closed: the condition Fenced of the DRScenario says what that waits for."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeUnprotectedAfterFailover.md
      # What needs a person is told soon; what ends by itself, when it has not for an hour. A move that runs has the gates to itself.
      - record: antipode:scenario_closing
        expr: |
          max without (instance, pod, reason) (antipode_scenario_fence{reason=~"RegionClosing|RegionSilent"})
          unless max without (instance, pod, condition, status) (antipode_scenario_condition{condition="Closable", status="False"})
      - alert: AntipodeRegionNotClosed
        expr: |
          (
            max without (instance, pod, reason) (antipode_scenario_fence{reason=~"PersonDecides|GateClosed"})
            or (antipode:scenario_closing and antipode:scenario_closing offset 55m)
          )
          unless max without (instance, pod, phase) (antipode_scenario_phase{phase="FailingOver"}) == 1
        for: 5m
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.scenario }} may run in both of its regions, or in neither"
          description: "The region that it left is not closed, or a person has to say where it is to run. Do what the condition Fenced of the DRScenario says."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeRegionNotClosed.md

      - alert: AntipodeProofFailed
        expr: max without (instance, pod) (antipode_proof_succeeded) == 0 unless antipode:scenario_away
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.scenario }} was restored for a test, and did not work"
          description: "A failover would probably end like this test. Its report says which check or step failed; mend that and test again."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeProofFailed.md
      # Before the first proof there is no age: then the hours count for which one was asked for and there was none.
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
          summary: "{{ $labels.scenario }} was not proven for {{ $value | humanizeDuration }}"
          description: "That is more than twice the time in verification.every of the DRScenario. See why its tests do not run, or do not succeed."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeProofOverdue.md

      - alert: AntipodeRegionFailed
        expr: max without (instance, pod, verdict) (antipode_region_verdict{verdict="Failed"}) == 1
        keep_firing_for: 5m
        labels: { severity: critical }
        annotations:
          summary: "Region {{ $labels.region }} is judged Failed"
          description: "Scenarios with failover.mode Automatic are being recovered; for others, create a DRExecution. The message of the RegionHealth has the evidence."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeRegionFailed.md
      - alert: AntipodeRegionUnreachable
        expr: max without (instance, pod, verdict) (antipode_region_verdict{verdict="Unreachable"}) == 1
        for: 10m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The API server of region {{ $labels.region }} does not answer Antipode"
          description: "Nothing is copied from there or restored into it meanwhile. Bring the API server back, or mend the kubeconfig: the message of the RegionHealth says which."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeRegionUnreachable.md
      - alert: AntipodeCredentialsExpire
        expr: max without (instance, pod, condition, status) (antipode_region_condition{condition="CredentialsCurrent", status="False"}) == 1
        for: 5m
        keep_firing_for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The credentials for region {{ $labels.region }} end within a week, or have ended"
          description: "Without them nothing is copied from there or restored into it. Replace the kubeconfig in the Secret that the RegionHealth names."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeCredentialsExpire.md

      - alert: AntipodeOperatorDown
        expr: absent(antipode_leader == 1)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "No replica of Antipode leads"
          description: "Nothing is copied, and a lost region would not be noticed. See the Pods of the operator and their log."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeOperatorDown.md
      - alert: AntipodeOperatorRestarts
        expr: changes(antipode_process_start_time_seconds[1h]) > 2
        labels: { severity: warning }
        annotations:
          summary: "The operator of Antipode was started {{ $value }} times again within an hour"
          description: "Captures are cut off each time, and alerts that wait for some minutes may never fire. See why its container ended: often its memory limit."
          runbook_url: https://antipode.dev/docs/runbooks/AntipodeOperatorRestarts.md
