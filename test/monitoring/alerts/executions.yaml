# Unit tests for `promtool test rules`: alerts about executions and DR tests.
rule_files: [../../../charts/antipode/files/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a failed execution fires until another one succeeds
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x60 }
      - { series: 'antipode_last_execution{scenario="dr/shop", kind="Failover", phase="Running", pod="a"}', values: 1x5 stale }
      - { series: 'antipode_last_execution{scenario="dr/shop", kind="Failover", phase="Failed", pod="a"}', values: _x6 1x20 stale }
      - { series: 'antipode_last_execution{scenario="dr/shop", kind="Failover", phase="Succeeded", pod="a"}', values: _x27 1x30 }
      - { series: 'antipode_last_execution{scenario="dr/crm", kind="Restore", phase="Refused", pod="a"}', values: 1x60 }
    alert_rule_test:
      - { eval_time: 4m, alertname: AntipodeExecutionFailed }
      - eval_time: 8m
        alertname: AntipodeExecutionFailed
        exp_alerts:
          - exp_labels: { scenario: dr/shop, kind: Failover, severity: critical }
            exp_annotations:
              summary: The last Failover of dr/shop failed
              description: "Part of the application may be missing. Run kubectl dr report, fix the failed steps and start the execution again: it continues from the current state."
              runbook: docs/runbooks/AntipodeExecutionFailed.md
      - { eval_time: 40m, alertname: AntipodeExecutionFailed }

  - name: a failed DR test fires until one succeeds, and nothing fires before the first test
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x60 }
      - { series: 'antipode_proof_succeeded{scenario="dr/shop", pod="a"}', values: _x5 0x20 1x30 }
      - { series: 'antipode_proof_succeeded{scenario="dr/crm", pod="a"}', values: 1x60 }
      - { series: 'antipode_proof_interval_seconds{scenario="dr/new", pod="a"}', values: 86400x60 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="AntipodeProofFailed", scenario="dr/shop"}', value: 1 }]
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 40m }

  - name: a DR test is overdue after twice its interval, and never without an interval
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x150 }
      - { series: 'antipode_proof_interval_seconds{scenario="dr/shop", pod="a"}', values: 3600x150 }
      - { series: 'antipode_proof_age_seconds{scenario="dr/shop", pod="a"}', values: 0+60x150 }
      - { series: 'antipode_proof_age_seconds{scenario="dr/by-hand", pod="a"}', values: 0+60x150 }
    alert_rule_test:
      - { eval_time: 120m, alertname: AntipodeProofOverdue }
      - eval_time: 130m
        alertname: AntipodeProofOverdue
        exp_alerts:
          - exp_labels: { scenario: dr/shop, severity: warning }
            exp_annotations:
              summary: No DR test of dr/shop has passed for 2h 10m 0s
              description: That is more than twice the interval of scheduled tests. Run kubectl dr status to see why tests do not run or fail.
              runbook: docs/runbooks/AntipodeProofOverdue.md

  - name: a scenario that was never tested is overdue after twice its interval, even across a restart
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x400 }
      - { series: 'antipode_proof_interval_seconds{scenario="dr/shop", pod="a"}', values: 3600x90 stale }
      - { series: 'antipode_proof_interval_seconds{scenario="dr/shop", pod="b"}', values: _x95 3600x300 }
      - { series: 'antipode_proof_interval_seconds{scenario="dr/proven", pod="b"}', values: 3600x400 }
      - { series: 'antipode_proof_age_seconds{scenario="dr/proven", pod="b"}', values: _x110 0+60x60 0+60x60 0+60x60 0+60x60 0+60x60 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 119m }
      - expr: count by (alertname, scenario) (ALERTS{alertstate="firing"})
        eval_time: 200m
        exp_samples: [{ labels: '{alertname="AntipodeProofOverdue", scenario="dr/shop"}', value: 1 }]
