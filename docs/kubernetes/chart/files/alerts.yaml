groups:
  - name: ganger
    rules:
      - alert: GangerHasNoLeader
        expr: absent(ganger_leader == 1)
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: No replica of ganger holds the Lease, so its pods are not scheduled.
      - alert: GangerQueuesRejected
        expr: max(ganger_queues_rejected) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The queue file is invalid. The previous queues stay in force; if there are none, no pod is scheduled.
      - alert: GangerNodeFailsPods
        expr: sum by (node, reason) (ganger_node_refusals{scope="namespace"}) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Pods fail to start on {{ $labels.node }} ({{ $labels.reason }}), so ganger avoids it."
          description: Cordon the node and repair it. After the uncordon, ganger uses it again at once.
      - alert: GangerGuaranteeNotMet
        expr: max by (queue) (ganger_guarantee_longest_wait_seconds) > 900
        labels: { severity: warning }
        annotations:
          summary: "A job within the guarantee of {{ $labels.queue }} has waited for over 15 minutes."
          description: The status page says why, and which setting would let it preempt.
      - alert: GangerPreemptsOften
        expr: sum by (queue) (increase(ganger_preemptions_total[1h])) > 500
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Over 500 pods of {{ $labels.queue }} were preempted in an hour."
      - alert: GangerPodsCannotRun
        expr: sum by (queue, obstacle) (ganger_pods_pending{obstacle=~"never|rejected|unsupported"}) > 0
        for: 30m
        labels: { severity: info }
        annotations:
          summary: "Pods of {{ $labels.queue }} cannot run as configured ({{ $labels.obstacle }})."
      - alert: GangerScaleUpTimedOut
        expr: sum by (queue) (max_over_time(ganger_pods_pending{obstacle="scale-up-backoff"}[30m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "The autoscaler did not add all the nodes for a gang of {{ $labels.queue }} in time."
          description: Check the limits of its node pools and the capacity of the cloud.
      - alert: GangerApiRequestsFail
        expr: sum by (status) (rate(ganger_api_errors_total[5m])) > 0.1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Requests to the API server keep failing with status {{ $labels.status }}."
      - alert: GangerRecordingStopped
        expr: max(ganger_recording_stopped) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The recording cannot be written. The leader's log has the cause.
      - alert: GangerIsOverloaded
        expr: sum(rate(ganger_reaction_seconds_sum[5m])) > 0.8
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Scheduling takes over 80% of the leader's one thread, so pods are bound late.
