# promtool test rules rules.test.yaml
# Each rule must fire for the instance "bad" but not for "good", which is just short of the threshold.
rule_files: [rules.yaml]
evaluation_interval: 5m
tests:
  - interval: 1m
    input_series:
      - { series: 'althing_budget_used_ratio{account="ward",instance="good"}', values: 0.98+0x70 }
      - { series: 'althing_budget_used_ratio{account="ward",instance="bad"}', values: 0.99+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingBudgetSpent",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_budget_used_ratio{account="ward",instance="good"}', values: 0.79+0x70 }
      - { series: 'althing_budget_used_ratio{account="ward",instance="bad"}', values: 0.8+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingBudgetLow",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_budget_unlisted_used_ratio{instance="good"}', values: 0.79+0x70 }
      - { series: 'althing_budget_unlisted_used_ratio{instance="bad"}', values: 0.8+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingManyBudgetsLow",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_budget_expiry_timestamp_seconds{instance="good"}', values: 700000+0x70 }
      - { series: 'althing_budget_expiry_timestamp_seconds{instance="bad"}', values: 600000+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingBudgetExpiring",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_events_total{type="budget.refused",instance="good"}', values: 3+0x70 }
      - { series: 'althing_audit_events_total{type="budget.refused",instance="bad"}', values: 3+1x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingChargeRefused",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'up{job="althing",instance="good"}', values: 1+0x70 }
      - { series: 'up{job="althing",instance="bad"}', values: 0+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingNodeDown",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_disk_free_bytes{instance="good"}', values: 6e8+0x70 }
      - { series: 'althing_disk_free_bytes{instance="bad"}', values: 5e8+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingDiskFull",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_disk_free_bytes{instance="good"}', values: 6e9+0x70 }
      - { series: 'althing_disk_free_bytes{instance="bad"}', values: 5e9+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingDiskLow",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_events_total{type="store.damaged",instance="good"}', values: 0+0x70 }
      - { series: 'althing_audit_events_total{type="store.damaged",instance="bad"}', values: 0+1x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingStoreDamaged",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_clock_offset_seconds{instance="good"}', values: 119+0x70 }
      - { series: 'althing_clock_offset_seconds{instance="bad"}', values: -120+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingClockOff",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_clock_jumped{instance="good"}', values: 0+0x70 }
      - { series: 'althing_clock_jumped{instance="bad"}', values: 1+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingClockJumped",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_federation_reachable_members{instance="good"}', values: 2+0x70 }
      - { series: 'althing_federation_reachable_members{instance="bad"}', values: 1+0x70 }
      - { series: 'althing_federation_quorum_members{instance="good"}', values: 2+0x70 }
      - { series: 'althing_federation_quorum_members{instance="bad"}', values: 2+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingQuorumLost",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_federation_reachable_members{instance="good"}', values: 3+0x70 }
      - { series: 'althing_federation_reachable_members{instance="bad"}', values: 2+0x70 }
      - { series: 'althing_federation_round_members{instance="good"}', values: 3+0x70 }
      - { series: 'althing_federation_round_members{instance="bad"}', values: 3+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingRoundsBlocked",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_peer_connected{instance="good"}', values: 1+0x70 }
      - { series: 'althing_peer_connected{instance="bad"}', values: 0+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingMemberUnreachable",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_events_total{type="peer.blamed",instance="good"}', values: 0+0x70 }
      - { series: 'althing_audit_events_total{type="peer.blamed",instance="bad"}', values: 0+1x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingMemberBlamed",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_jobs_ended_total{state="failed",instance="good"}', values: 1+0x70 }
      - { series: 'althing_jobs_ended_total{state="failed",instance="bad"}', values: 1+1x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingJobFailed",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_jobs_running{instance="good"}', values: 1+0x70 }
      - { series: 'althing_jobs_running{instance="bad"}', values: 1+0x70 }
      - { series: 'althing_rounds_total{outcome="released",instance="good"}', values: 0+1x70 }
      - { series: 'althing_rounds_total{outcome="released",instance="bad"}', values: 9+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingRoundsStalled",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_round_retries_total{instance="good"}', values: 0+1x70 }
      - { series: 'althing_round_retries_total{instance="bad"}', values: 0+3x70 }
      - { series: 'althing_rounds_total{outcome="released",instance="good"}', values: 0+2x70 }
      - { series: 'althing_rounds_total{outcome="released",instance="bad"}', values: 0+2x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingRoundsRetried",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_worker_tasks{state="waiting",instance="good"}', values: 20+0x70 }
      - { series: 'althing_worker_tasks{state="waiting",instance="bad"}', values: 21+0x70 }
      - { series: 'althing_worker_threads{instance="good"}', values: 2+0x70 }
      - { series: 'althing_worker_threads{instance="bad"}', values: 2+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingWorkersOverloaded",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_alarms{instance="good"}', values: 0+0x70 }
      - { series: 'althing_audit_alarms{instance="bad"}', values: 1+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingLogContradictsItself",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_events_total{type="messages.disputed",instance="good"}', values: 0+0x70 }
      - { series: 'althing_audit_events_total{type="messages.disputed",instance="bad"}', values: 0+1x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingMessagesDisputed",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_witnesses_overdue{instance="good"}', values: 0+0x70 }
      - { series: 'althing_audit_witnesses_overdue{instance="bad"}', values: 1+0x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingLogNotWitnessed",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]

  - interval: 1m
    input_series:
      - { series: 'althing_audit_events_total{type="auth.failed",instance="good"}', values: 0+1x70 }
      - { series: 'althing_audit_events_total{type="auth.failed",instance="bad"}', values: 0+2x70 }
    promql_expr_test:
      - expr: count by (instance) (ALERTS{alertname="AlthingAuthenticationFailures",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{ labels: '{instance="bad"}', value: 1 }]
