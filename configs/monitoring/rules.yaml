# Prometheus alert rules for Althing nodes (docs/how-to/monitor.md). Each description says how to respond.
groups:
  - name: althing-budgets
    rules:
      - alert: AlthingBudgetSpent
        expr: althing_budget_used_ratio >= 0.99
        labels: { severity: critical }
        annotations:
          summary: The privacy budget {{ $labels.account }} is spent
          description: >-
            Jobs and queries on it are refused. `althing budget show {{ $labels.account }}` tells what spent
            it. A privacy officer decides whether to raise the limit, which weakens the guarantee.
      - alert: AlthingBudgetLow
        expr: althing_budget_used_ratio >= 0.8 < 0.99
        labels: { severity: warning }
        annotations:
          summary: The privacy budget {{ $labels.account }} is {{ $value | humanizePercentage }} used
          description: >-
            Decide which jobs get the rest. `althing budget show {{ $labels.account }}` tells what is left.
      - alert: AlthingManyBudgetsLow
        expr: althing_budget_unlisted_used_ratio >= 0.8
        labels: { severity: warning }
        annotations:
          summary: More than 100 privacy budgets are low or spent
          description: >-
            Only the 100 most used raise alerts of their own. `althing budget tree` lists all. Retire those
            that are no longer needed with `althing budget expire`.
      - alert: AlthingBudgetExpiring
        expr: althing_budget_expiry_timestamp_seconds - time() < 7 * 86400
        labels: { severity: warning }
        annotations:
          summary: The privacy budget {{ $labels.account }} expires within a week
          description: >-
            Let its jobs finish, or set a later time with `althing budget expire`.
      - alert: AlthingChargeRefused
        expr: increase(althing_audit_events_total{type="budget.refused"}[15m]) > 0
        labels: { severity: warning }
        annotations:
          summary: A privacy budget refused a charge
          description: >-
            Nothing was released. `althing audit tail --type budget.refused` tells who asked, and for which
            data set.

  - name: althing-node
    rules:
      - alert: AlthingNodeDown
        expr: up{job=~".*althing.*"} == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: The node at {{ $labels.instance }} does not answer
          description: >-
            Read its output and exit code, then run `althing doctor` on its machine.
      - alert: AlthingDiskFull
        expr: althing_disk_free_bytes < 0.5 * 2^30
        labels: { severity: critical }
        annotations:
          summary: Only {{ $value | humanize1024 }}B are free for the data directory
          description: >-
            The node stops when it cannot write. Enlarge the disk now, then run `althing doctor`. Delete
            nothing in the data directory.
      - alert: AlthingDiskLow
        expr: althing_disk_free_bytes >= 0.5 * 2^30 < 5 * 2^30
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value | humanize1024 }}B are free for the data directory"
          description: >-
            Free space or move the data directory to a larger disk. `althing doctor` names the directory.
      - alert: AlthingStoreDamaged
        expr: increase(althing_audit_events_total{type="store.damaged"}[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: The store has a damaged record
          description: >-
            Check the disk, and keep the last backup. `althing audit tail --type store.damaged` names the
            collection.
      - alert: AlthingClockOff
        expr: abs(althing_clock_offset_seconds) >= 120
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The clock is {{ $value | humanizeDuration }} off the other members' clocks
          description: >-
            Set it by NTP, since budgets and invitations expire by it. `althing doctor` compares it again.
      - alert: AlthingClockJumped
        expr: althing_clock_jumped == 1
        labels: { severity: warning }
        annotations:
          summary: The clock has jumped, so no budget is renewed
          description: >-
            If the time is right, run `althing budget clock --confirm`. Otherwise set the clock.

  - name: althing-federation
    rules:
      - alert: AlthingQuorumLost
        expr: althing_federation_reachable_members < althing_federation_quorum_members
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Too few members are in reach for a decision
          description: >-
            Rounds wait, and go on when members are back. `althing doctor` tells who is missing. If all are,
            check your own network.
      - alert: AlthingRoundsBlocked
        expr: althing_federation_reachable_members < althing_federation_round_members
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Too few members are reachable for a round
          description: >-
            Jobs with default settings wait until enough members are back. Run `althing federation show` to see
            which members are offline, and notify their operators.
      - alert: AlthingMemberUnreachable
        expr: althing_peer_connected == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: There is no link to {{ $labels.organization }}
          description: >-
            `althing peers` shows the link. Check the firewall, then ask that member.
      - alert: AlthingMemberBlamed
        expr: increase(althing_audit_events_total{type="peer.blamed"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A member broke a protocol
          description: >-
            `althing audit tail --type peer.blamed` tells who, and whether it is proven. Ask that member, or
            propose `althing federation expel`.

  - name: althing-jobs
    rules:
      - alert: AlthingJobFailed
        expr: increase(althing_jobs_ended_total{state="failed"}[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: A job failed
          description: >-
            Find it with `althing job ls`. `althing job show` gives the reason, and `althing job resume` takes
            it up again.
      - alert: AlthingRoundsStalled
        expr: althing_jobs_running > 0 and sum without (outcome) (increase(althing_rounds_total[5m])) == 0
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: Jobs run, but no round has ended for an hour
          description: >-
            `althing job show` tells what a job waits for. Give this rule more time if your rounds take that
            long.
      - alert: AlthingRoundsRetried
        expr: rate(althing_round_retries_total[15m]) > sum without (outcome) (rate(althing_rounds_total[15m]))
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Most attempts at a round fail
          description: >-
            Look for a slow link in `althing peers`. Slow members need a larger `aggregation.phaseTimeoutMs`
            in the job file.
      - alert: AlthingWorkersOverloaded
        expr: althing_worker_tasks{state="waiting"} > ignoring (state) 10 * althing_worker_threads
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: More than ten tasks wait for each worker thread
          description: >-
            `althing status` shows what each job takes. Raise `training.threads` or lower `jobs.running` in
            node.yaml.

  - name: althing-audit
    rules:
      - alert: AlthingLogContradictsItself
        expr: althing_audit_alarms > 0
        labels: { severity: critical }
        annotations:
          summary: An audit log was rewritten or rolled back
          description: >-
            Treat it as a security incident. `althing audit witnesses` names the member and has the evidence.
      - alert: AlthingMessagesDisputed
        expr: increase(althing_audit_events_total{type="messages.disputed"}[1h]) > 0
        labels: { severity: critical }
        annotations:
          summary: A member's log disagrees with the messages that arrived
          description: >-
            `althing audit tail --type messages.disputed` names the member. Export both logs and compare them
            together.
      - alert: AlthingLogNotWitnessed
        expr: althing_audit_witnesses_overdue == 1
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: Too few members cosign the audit log
          description: >-
            New entries cannot be proven to outsiders yet. Check the links with `althing peers`.
      - alert: AlthingAuthenticationFailures
        expr: increase(althing_audit_events_total{type="auth.failed"}[15m]) > 20
        labels: { severity: warning }
        annotations:
          summary: Many calls of the admin RPC had no valid token
          description: >-
            `althing audit tail --type auth.failed` gives the reasons. Replace expired tokens, and find out
            who sends unknown ones.
