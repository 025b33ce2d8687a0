# For promtool test rules. AlertRulesTest runs it beside a copy of the rules.
rule_files: [prometheus-alerts.yml]
evaluation_interval: 1m
tests:
  - name: a node whose target leaves discovery stays down until it returns
    interval: 1m
    input_series:
      - series: up{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: 1x30
      - series: up{job="tailrace", tailrace_cluster="shop", instance="b"}
        values: 1 0 0 0 stale _x15 1x10
      - series: tailrace_cluster_nodes_down{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: 0 1x18 0x10
    alert_rule_test:
      - eval_time: 3m
        alertname: TailraceNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: tailrace, tailrace_cluster: shop, instance: b}
            exp_annotations: {summary: b does not answer}
      - eval_time: 15m
        alertname: TailraceRegisteredNodeDown
        exp_alerts:
          - exp_labels: {severity: critical, job: tailrace, tailrace_cluster: shop}
            exp_annotations: {summary: 1 nodes of the cluster are down; tailrace nodes names them}
    promql_expr_test:
      - {eval_time: 25m, expr: ALERTS, exp_samples: []}

  - name: a problem fires once for its cluster, with its code and severity
    interval: 1m
    input_series:
      - series: tailrace_problems{job="tailrace", tailrace_cluster="shop", instance="a", code="disk-slow", severity="warning"}
        values: 0 1x10
      - series: tailrace_problems{job="tailrace", tailrace_cluster="shop", instance="b", code="disk-slow", severity="warning"}
        values: 0 1x10
      - series: tailrace_problems{job="tailrace", tailrace_cluster="shop", instance="a", code="node-stopped", severity="warning"}
        values: 0 1x10
    alert_rule_test:
      - eval_time: 5m
        alertname: TailraceProblem
        exp_alerts:
          - exp_labels: {severity: warning, job: tailrace, tailrace_cluster: shop, code: disk-slow}
            exp_annotations: {summary: "tailrace status reports disk-slow; see docs/operations/problems.md#disk-slow"}

  - name: a rolling restart fires nothing
    interval: 1m
    input_series:
      - series: up{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: 1x10
      - series: tailrace_cluster_nodes_down{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: 0 1 1 0 1 1 0 1 1 0 0
    promql_expr_test:
      - {eval_time: 10m, expr: 'count_over_time(ALERTS{alertstate="firing"}[10m])', exp_samples: []}

  - name: a cluster without targets is reported beside one that runs
    interval: 1m
    input_series:
      - series: up{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: 1 1 stale
      - series: up{job="tailrace", tailrace_cluster="staging", instance="b"}
        values: 1x120
    alert_rule_test:
      - eval_time: 2h
        alertname: TailraceClusterHasNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: tailrace, tailrace_cluster: shop}
            exp_annotations: {summary: no node of shop is left to scrape}
      - {eval_time: 2h, alertname: TailraceHasNoTargets}

  - name: a job without targets is reported
    interval: 1m
    input_series:
      - series: up{job="tailrace", instance="a"}
        values: 1 1 stale
    alert_rule_test:
      - eval_time: 10m
        alertname: TailraceHasNoTargets
        exp_alerts:
          - exp_labels: {severity: critical, job: tailrace}
            exp_annotations: {summary: "the job tailrace has no target, so no other alert can fire"}

  - name: giving the targets their label fires nothing
    interval: 1m
    input_series:
      - series: up{job="tailrace", instance="a"}
        values: 1 1 stale
      - series: up{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: _ _ 1x10
    promql_expr_test:
      - {eval_time: 10m, expr: ALERTS, exp_samples: []}

  - name: one cluster does not hide the alert of another, by its label or by its namespace alone
    interval: 1m
    input_series:
      - series: tailrace_backup_verified_age_seconds{job="tailrace", tailrace_cluster="shop", instance="a"}
        values: 864000x10
      - series: tailrace_backup_verified_age_seconds{job="tailrace", tailrace_cluster="staging", instance="b"}
        values: 60x10
      - series: tailrace_backup_verified_age_seconds{job="tailrace", namespace="old", instance="c"}
        values: 864000x10
      - series: tailrace_backup_verified_age_seconds{job="tailrace", namespace="new", instance="d"}
        values: 60x10
    promql_expr_test:
      - eval_time: 10m
        expr: count by (namespace, tailrace_cluster) (ALERTS{alertname="TailraceBackupIsNotVerified", alertstate="firing"})
        exp_samples:
          - {labels: '{tailrace_cluster="shop"}', value: 1}
          - {labels: '{namespace="old"}', value: 1}
