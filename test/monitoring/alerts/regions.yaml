# Unit tests for `promtool test rules`: alerts about regions and the operator.
rule_files: [../../../charts/antipode/files/alerts.yaml]
evaluation_interval: 1m

tests:
  - name: a Failed region fires immediately, and an Unreachable one after ten minutes
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x40 }
      - { series: 'antipode_region_verdict{region="eu-west", verdict="Healthy", pod="a"}', values: 1x5 0x30 }
      - { series: 'antipode_region_verdict{region="eu-west", verdict="Failed", pod="a"}', values: 0x5 1x30 }
      - { series: 'antipode_region_verdict{region="eu-north", verdict="Unreachable", pod="a"}', values: 1x30 }
      - { series: 'antipode_region_verdict{region="eu-south", verdict="Unreachable", pod="a"}', values: 1x5 0x30 }
      - { series: 'antipode_region_verdict{region="eu-south", verdict="Degraded", pod="a"}', values: 0x5 1x30 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 5m }
      - expr: count by (alertname, region) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="AntipodeRegionFailed", region="eu-west"}', value: 1 }]
      - expr: count by (alertname, region) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="AntipodeRegionFailed", region="eu-west"}', value: 1 }
          - { labels: '{alertname="AntipodeRegionUnreachable", region="eu-north"}', value: 1 }

  - name: the consequences of an outage have its region, also while two leaders disagree
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x80 }
      - { series: 'antipode_region_verdict{region="eu-west", verdict="Failed", pod="a"}', values: 1x80 }
      - { series: 'antipode_rpo_seconds{scenario="a/shop", kind="current", pod="a"}', values: 900x80 }
      - { series: 'antipode_rpo_seconds{scenario="a/shop", kind="target", pod="a"}', values: 60x80 }
      - { series: 'antipode_scenario_region{scenario="a/shop", role="active", region="eu-west", pod="a"}', values: 1x80 }
      - { series: 'antipode_scenario_region{scenario="a/shop", role="active", region="eu-north", pod="b"}', values: 1x2 }
      - { series: 'antipode_scenario_fence{scenario="b/blog", reason="RegionSilent", pod="a"}', values: 1x80 }
      - { series: 'antipode_scenario_region{scenario="b/blog", role="active", region="eu-north", pod="a"}', values: 1x80 }
      - { series: 'antipode_scenario_region{scenario="b/blog", role="previous", region="eu-west", pod="a"}', values: 1x80 }
    promql_expr_test:
      - expr: count by (alertname, region, scenario) (ALERTS{alertstate="firing"})
        eval_time: 70m
        exp_samples:
          - { labels: '{alertname="AntipodeRegionFailed", region="eu-west"}', value: 1 }
          - { labels: '{alertname="AntipodeRPOMissed", region="eu-west", scenario="a/shop"}', value: 1 }
          - { labels: '{alertname="AntipodeRegionNotClosed", region="eu-west", scenario="b/blog"}', value: 1 }

  - name: only credentials that expire soon fire
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="eu-west", condition="CredentialsCurrent", status="False", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="eu-north", condition="CredentialsCurrent", status="True", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="eu-north", condition="AccessRestricted", status="False", pod="a"}', values: 1x20 }
    promql_expr_test:
      - expr: count by (alertname, region) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: [{ labels: '{alertname="AntipodeCredentialsExpire", region="eu-west"}', value: 1 }]

  - name: a silent fence agent fires only in a reachable region that runs an application
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="active", condition="SelfFencing", status="False", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="active", condition="Reachable", status="True", pod="a"}', values: 1x20 }
      - { series: 'antipode_scenario_region{scenario="a/shop", role="active", region="active", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="idle", condition="SelfFencing", status="False", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="idle", condition="Reachable", status="True", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="down", condition="SelfFencing", status="False", pod="a"}', values: 1x20 }
      - { series: 'antipode_region_condition{region="down", condition="Reachable", status="False", pod="a"}', values: 1x20 }
      - { series: 'antipode_scenario_region{scenario="a/blog", role="active", region="down", pod="a"}', values: 1x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 10m }
      - expr: count by (alertname, region) (ALERTS{alertstate="firing"})
        eval_time: 18m
        exp_samples: [{ labels: '{alertname="AntipodeFenceAgentUnresponsive", region="active"}', value: 1 }]

  - name: a missing leader fires after five minutes, but not while another replica takes over
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x10 stale }
      - { series: 'antipode_leader{pod="b"}', values: 0x12 1x10 0x20 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 17m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: [{ labels: '{alertname="AntipodeOperatorDown"}', value: 1 }]

  - name: a shard without a leader fires
    interval: 1m
    input_series:
      - { series: 'antipode_expected_leaders{pod="a"}', values: 2x30 }
      - { series: 'antipode_leader{pod="a"}', values: 1x30 }
      - { series: 'antipode_leader{pod="b"}', values: 1x10 stale }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 14m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: [{ labels: '{alertname="AntipodeOperatorDown"}', value: 1 }]

  - name: absent metrics fire as an operator that is down
    interval: 1m
    input_series: []
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 4m }
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples: [{ labels: '{alertname="AntipodeOperatorDown"}', value: 1 }]

  - name: repeated container restarts fire, but an upgrade with new Pods does not
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x60 }
      - { series: 'antipode_process_start_time_seconds{pod="a"}', values: 100x9 700x9 1300x9 1900x30 }
      - { series: 'antipode_process_start_time_seconds{pod="b"}', values: 100x9 stale }
      - { series: 'antipode_process_start_time_seconds{pod="c"}', values: _x10 700x9 stale }
      - { series: 'antipode_process_start_time_seconds{pod="d"}', values: _x20 1300x9 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 25m }
      - expr: count by (alertname, pod) (ALERTS{alertstate="firing"})
        eval_time: 35m
        exp_samples: [{ labels: '{alertname="AntipodeOperatorRestarts", pod="a"}', value: 1 }]

  - name: an unreachable region alerts at once if it is a lost source
    interval: 1m
    input_series:
      - { series: 'antipode_leader{pod="a"}', values: 1x9 }
      - { series: 'antipode_region_verdict{region="eu-west", verdict="Unreachable", pod="a"}', values: 1x9 }
      - { series: 'antipode_region_verdict{region="eu-north", verdict="Unreachable", pod="a"}', values: 1x9 }
      - { series: 'antipode_scenario_region{scenario="a/shop", role="active", region="eu-west", pod="b"}', values: 1x9 }
      - { series: 'antipode_protection_gap{scenario="a/shop", kind="SourceLost", pod="b"}', values: _x2 1x7 }
    promql_expr_test:
      - { expr: 'ALERTS{alertstate="firing"}', eval_time: 1m }
      - expr: count by (alertname, region) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: [{ labels: '{alertname="AntipodeRegionUnreachable", region="eu-west"}', value: 1 }]
