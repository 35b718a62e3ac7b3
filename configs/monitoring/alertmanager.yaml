# Routes budget alerts to the privacy office and all others to operations. Replace the receivers with your
# own.

route:
  receiver: operations
  group_by: [alertname, instance]
  group_wait: 30s
  group_interval: 5m
  routes:
    - matchers: ['alertname =~ "Althing(.*Budget.*|ChargeRefused)"']
      receiver: privacy-office
      repeat_interval: 24h
inhibit_rules:
  - source_matchers: ['alertname = "AlthingQuorumLost"']
    target_matchers: ['alertname =~ "Althing(MemberUnreachable|RoundsBlocked|RoundsStalled|LogNotWitnessed)"']
    equal: [instance]
receivers:
  - name: operations
    webhook_configs:
      - url: http://127.0.0.1:5001/operations
  - name: privacy-office
    webhook_configs:
      - url: http://127.0.0.1:5001/privacy-office
