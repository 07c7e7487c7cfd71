# Unit tests for `promtool test rules`: alerts about fencing and planned moves.
rule_files: [../../../charts/antipode/files/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: fencing fires early if it needs an administrator or a permission, and after an hour if it is pending
    interval: 1m
    input_series:
      - { series: 'antipode_scenario_fence{scenario="dr/doubt", reason="PersonDecides", pod="a"}', values: 1x20 stale }
      - { series: 'antipode_scenario_fence{scenario="dr/shut", reason="GateClosed", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_fence{scenario="dr/silent", reason="RegionSilent", pod="a"}', values: 1x30 stale }
      - { series: 'antipode_scenario_fence{scenario="dr/silent", reason="RegionClosing", pod="a"}', values: _x31 1x59 }
      - { series: 'antipode_scenario_fence{scenario="dr/kept", reason="PodsIsolated", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_fence{scenario="dr/closed", reason="OtherRegionClosed", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_fence{scenario="dr/denied", reason="NotFenced", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_fence{scenario="dr/moving", reason="GateClosed", pod="a"}', values: 1x90 }
      - { series: 'antipode_scenario_phase{scenario="dr/moving", phase="FailingOver", pod="a"}', values: 1x90 }
    promql_expr_test:
      - expr: count by (scenario) (ALERTS{alertname="AntipodeRegionNotClosed", alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - { labels: '{scenario="dr/doubt"}', value: 1 }
          - { labels: '{scenario="dr/denied"}', value: 1 }
          - { labels: '{scenario="dr/shut"}', value: 1 }
      - expr: count by (scenario) (ALERTS{alertname="AntipodeRegionNotClosed", alertstate="firing"})
        eval_time: 55m
        exp_samples:
          - { labels: '{scenario="dr/denied"}', value: 1 }
          - { labels: '{scenario="dr/shut"}', value: 1 }
      - expr: count by (scenario) (ALERTS{alertname="AntipodeRegionNotClosed", alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - { labels: '{scenario="dr/denied"}', value: 1 }
          - { labels: '{scenario="dr/shut"}', value: 1 }
          - { labels: '{scenario="dr/silent"}', value: 1 }
          - { labels: '{scenario="dr/kept"}', value: 1 }

  - name: the alert for a failed planned move does not advise starting it again
    interval: 1m
    input_series:
      - { series: 'antipode_last_execution{scenario="dr/shop", kind="Failback", phase="Failed", pod="a"}', values: 1x5 }
    alert_rule_test:
      - eval_time: 2m
        alertname: AntipodeExecutionFailed
        exp_alerts:
          - exp_labels: { scenario: dr/shop, kind: Failback, severity: critical }
            exp_annotations:
              summary: The last Failback of dr/shop failed
              description: Run kubectl dr report for the active region and the fix.
              runbook: docs/runbooks/AntipodeExecutionFailed.md
