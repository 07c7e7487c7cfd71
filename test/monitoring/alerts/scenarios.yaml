# Unit tests for `promtool test rules`: alerts about scenarios.
rule_files: [../../../charts/antipode/files/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a point older than the RPO fires after a minute with its age, and a newer one does not
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="a"}', values: 0+60x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/crm", kind="target", pod="a"}', values: 300x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/crm", kind="current", pod="a"}', values: 240x30 }
    alert_rule_test:
      - { eval_time: 6m, alertname: AntipodeRPOMissed }
      - eval_time: 7m
        alertname: AntipodeRPOMissed
        exp_alerts:
          - exp_labels: { scenario: dr/shop, severity: critical }
            exp_annotations:
              summary: dr/shop is missing its RPO
              description: "The replicated data is 7m 0s old. Run kubectl dr status: the Replicated, Feasible and ReplicatorsReady conditions show why."
              runbook: docs/runbooks/AntipodeRPOMissed.md

  - name: the RPO alert keeps firing while another replica takes over, and resolves when there is a new point
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x20 stale }
      - { series: 'antipode_leader{pod="b"}', values: _x22 1x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x20 stale }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="a"}', values: 400x20 stale }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="b"}', values: _x22 300x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="b"}', values: _x22 500x5 10x25 }
    promql_expr_test:
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="AntipodeRPOMissed", scenario="dr/shop"}', value: 1 }]
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 21m
        exp_samples: [{ labels: '{alertname="AntipodeRPOMissed", scenario="dr/shop"}', value: 1 }]
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 22m
        exp_samples: [{ labels: '{alertname="AntipodeRPOMissed", scenario="dr/shop"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 35m }

  - name: after a failover only the missing protection fires, after an hour
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_phase{scenario="dr/shop", phase="FailingOver", pod="a"}', values: 1x9 0x80 }
      - { series: 'antipode_scenario_phase{scenario="dr/shop", phase="FailedOver", pod="a"}', values: 0x9 1x80 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x90 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="a"}', values: 900+60x90 }
      - { series: 'antipode_rto_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x90 }
      - { series: 'antipode_rto_seconds{scenario="dr/shop", kind="predicted", pod="a"}', values: 900x90 }
      - { series: 'antipode_loss_volumes{scenario="dr/shop", pod="a"}', values: 2x90 }
      - { series: 'antipode_proof_succeeded{scenario="dr/shop", pod="a"}', values: 0x90 }
      - { series: 'antipode_proof_interval_seconds{scenario="dr/shop", pod="a"}', values: 3600x90 }
      - { series: 'antipode_proof_age_seconds{scenario="dr/shop", pod="a"}', values: 36000x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="Replicated", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="SourceIntact", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="Feasible", status="False", pod="a"}', values: 1x90 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 60m }
      - expr: ALERTS{alertstate="firing"}
        eval_time: 75m
        exp_samples:
          - labels: 'ALERTS{alertname="AntipodeUnprotectedAfterFailover", alertstate="firing", scenario="dr/shop", severity="warning"}'
            value: 1

  - name: a scenario that never had a point fires after 15 minutes, whether its spec was accepted or not
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x30 }
      - { series: 'antipode_scenario_phase{scenario="dr/refused", phase="Pending", pod="a"}', values: 1x30 }
      - { series: 'antipode_scenario_condition{scenario="dr/refused", condition="Accepted", status="False", pod="a"}', values: 1x30 }
      - { series: 'antipode_scenario_phase{scenario="dr/stuck", phase="Pending", pod="a"}', values: 1x1 0x29 }
      - { series: 'antipode_scenario_phase{scenario="dr/stuck", phase="Protecting", pod="a"}', values: 0x1 1x29 }
      - { series: 'antipode_scenario_phase{scenario="dr/new", phase="Protecting", pod="a"}', values: 1x10 0x20 }
      - { series: 'antipode_scenario_phase{scenario="dr/new", phase="Protected", pod="a"}', values: 0x10 1x20 }
      - { series: 'antipode_scenario_phase{scenario="dr/moved", phase="AtRisk", pod="a"}', values: 1x30 }
      - { series: 'antipode_protection_gap{scenario="dr/moved", kind="RecoveryRegionLost", pod="a"}', values: 1x30 }
      - { series: 'antipode_protection_gap{scenario="dr/moved", kind="NoUsablePoint", pod="a"}', values: 1x30 }
      - { series: 'antipode_scenario_phase{scenario="dr/copied", phase="AtRisk", pod="a"}', values: 1x30 }
      - { series: 'antipode_protection_gap{scenario="dr/copied", kind="RecoveryRegionLost", pod="a"}', values: 1x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/copied", kind="current", pod="a"}', values: 5x30 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 14m }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - { labels: '{alertname="AntipodeNoRecoveryPoint", scenario="dr/refused"}', value: 1 }
          - { labels: '{alertname="AntipodeNoRecoveryPoint", scenario="dr/stuck"}', value: 1 }
          - { labels: '{alertname="AntipodeNoRecoveryPoint", scenario="dr/moved"}', value: 1 }

  - name: a condition fires once it has stayed False, and not while it is Unknown or True
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="Replicated", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="SourceIntact", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="Accepted", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_phase{scenario="dr/shop", phase="Pending", pod="a"}', values: 0x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="DNSReady", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/shop", condition="Feasible", status="False", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/crm", condition="Replicated", status="False", pod="a"}', values: 1x20 stale }
      - { series: 'antipode_scenario_condition{scenario="dr/crm", condition="Replicated", status="True", pod="a"}', values: _x21 1x69 }
      - { series: 'antipode_scenario_condition{scenario="dr/crm", condition="SourceIntact", status="True", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/crm", condition="DNSReady", status="Unknown", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_condition{scenario="dr/crm", condition="Feasible", status="Unknown", pod="a"}', values: 1x90 }
    promql_expr_test:
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="AntipodeSourceVanished", scenario="dr/shop"}', value: 1 }]
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{alertname="AntipodeCapturesFail", scenario="dr/shop"}', value: 1 }
          - { labels: '{alertname="AntipodeDNSNotReady", scenario="dr/shop"}', value: 1 }
          - { labels: '{alertname="AntipodeNotFeasible", scenario="dr/shop"}', value: 1 }
          - { labels: '{alertname="AntipodeSpecNotAccepted", scenario="dr/shop"}', value: 1 }
          - { labels: '{alertname="AntipodeSourceVanished", scenario="dr/shop"}', value: 1 }

  - name: a policy with gaps fires after an hour
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x70 }
      - { series: 'antipode_policy_condition{policy="dr/west", condition="Covered", status="False", pod="a"}', values: 1x70 }
      - { series: 'antipode_policy_condition{policy="dr/east", condition="Covered", status="True", pod="a"}', values: 1x70 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 59m }
      - expr: count by (alertname, policy) (ALERTS{alertstate="firing"})
        eval_time: 61m
        exp_samples: [{ labels: '{alertname="AntipodeNotCovered", policy="dr/west"}', value: 1 }]

  - name: a suspended scenario fires only the suspension alert, after a day
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x1600 }
      - { series: 'antipode_scenario_phase{scenario="dr/shop", phase="Suspended", pod="a"}', values: 1x1600 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x1600 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="a"}', values: 900+60x1600 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 23h }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples: [{ labels: '{alertname="AntipodeSuspended", scenario="dr/shop"}', value: 1 }]

  - name: PVCs whose copies are not protected fire one alert for their scenario after half an hour
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x40 }
      - { series: 'antipode_volume_unprotected{scenario="dr/shop", pvc="shop/a", reason="RestoreFailed", pod="a"}', values: 1x40 }
      - { series: 'antipode_volume_unprotected{scenario="dr/shop", pvc="shop/b", reason="RestoreNotVerified", pod="a"}', values: 1x40 }
      - { series: 'antipode_volume_unprotected{scenario="dr/crm", pvc="crm/a", reason="RestoreNotVerified", pod="a"}', values: 1x10 stale }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 29m }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 31m
        exp_samples: [{ labels: '{alertname="AntipodeVolumeDataUnprotected", scenario="dr/shop"}', value: 1 }]

  - name: a gap without an alert of its own fires after 15 minutes, unless the scenario is new
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x20 }
      - { series: 'antipode_protection_gap{scenario="dr/shop", kind="UnmetNeeds", pod="a"}', values: 1x20 }
      - { series: 'antipode_scenario_phase{scenario="dr/shop", phase="AtRisk", pod="a"}', values: 1x20 }
      - { series: 'antipode_protection_gap{scenario="dr/new", kind="NoUsablePoint", pod="a"}', values: 1x20 }
      - { series: 'antipode_scenario_phase{scenario="dr/new", phase="AtRisk", pod="a"}', values: 0x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 14m }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples: [{ labels: '{alertname="AntipodeAtRisk", scenario="dr/shop"}', value: 1 }]

  - name: PVCs without data and a predicted RTO above the target fire after 15 minutes
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x30 }
      - { series: 'antipode_loss_volumes{scenario="dr/shop", pod="a"}', values: 2x30 }
      - { series: 'antipode_loss_volumes{scenario="dr/crm", pod="a"}', values: 0x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x30 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="a"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf }
      - { series: 'antipode_replication_age_seconds{scenario="dr/shop", pod="a"}', values: 40x30 }
      - { series: 'antipode_rto_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 600x30 }
      - { series: 'antipode_rto_seconds{scenario="dr/shop", kind="predicted", pod="a"}', values: 900x30 }
      - { series: 'antipode_rto_seconds{scenario="dr/crm", kind="target", pod="a"}', values: 600x30 }
      - { series: 'antipode_rto_seconds{scenario="dr/crm", kind="predicted", pod="a"}', values: 40x30 }
      - { series: 'antipode_rto_seconds{scenario="dr/new", kind="target", pod="a"}', values: 600x30 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 14m }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 16m
        exp_samples:
          - { labels: '{alertname="AntipodeVolumeDataMissing", scenario="dr/shop"}', value: 1 }
          - { labels: '{alertname="AntipodePredictedRTOMissed", scenario="dr/shop"}', value: 1 }

  - name: a database that stays locked alerts at once
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x5 }
      - { series: 'antipode_scenario_replication{scenario="dr/shop", reason="DatabaseLocked", pod="a"}', values: 1x5 }
      - { series: 'antipode_scenario_replication{scenario="dr/crm", reason="CaptureFailed", pod="a"}', values: 1x5 }
    promql_expr_test:
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 1m
        exp_samples: [{ labels: '{alertname="AntipodeDatabaseLocked", scenario="dr/shop"}', value: 1 }]

  - name: an old point misses the RPO although the loss has ended with an outage, or is unlimited
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x5 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="target", pod="a"}', values: 300x5 }
      - { series: 'antipode_rpo_seconds{scenario="dr/shop", kind="current", pod="a"}', values: 40x5 }
      - { series: 'antipode_replication_age_seconds{scenario="dr/shop", pod="a"}', values: 900x5 }
      - { series: 'antipode_rpo_seconds{scenario="dr/crm", kind="target", pod="a"}', values: 300x5 }
      - { series: 'antipode_loss_volumes{scenario="dr/crm", pod="a"}', values: 1x5 }
      - { series: 'antipode_replicator_lag_seconds{scenario="dr/crm", replicator="db", method="Webhook", pod="a"}', values: 900x5 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples: [{ labels: '{alertname="AntipodeRPOMissed"}', value: 2 }]
