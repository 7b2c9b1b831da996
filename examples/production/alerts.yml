# Prometheus alert rules for one group of hosts. Scrape them at least every 30 seconds, with `job_name: disgover`.
groups:
  - name: disgover
    rules:
      - alert: DisgoverHostDown
        expr: up{job="disgover"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is down, or Prometheus cannot reach it."

      - alert: DisgoverNoHosts
        expr: absent(disgover_joined{job="disgover"})
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No host reports metrics."

      - alert: DisgoverHostCutOff
        expr: sum by (job, instance, condition) (disgover_conditions{condition=~"isolated|undiallable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} is cut off from other nodes ({{ $labels.condition }}). Check the other hosts and the network."

      # A restarted keeper is not ready for MAX_LEASE_MS. If that is more than half a minute, lengthen both `for`.
      - alert: DisgoverKeeperDown
        expr: max by (job, keeper) (disgover_keeper_ready) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No host can use the keeper {{ $labels.keeper }}. Stop no other keeper until it is back."

      - alert: DisgoverTooFewKeepers
        expr: avg by (job, instance) (disgover_keeper_ready) <= 0.5
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} lacks a majority of the keepers, so it cannot start actors or jobs. Check them and the network."

      - alert: DisgoverHostUnreachable
        expr: sum by (job, instance) (disgover_conditions{condition="urlUnreachable"}) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Other hosts cannot connect to the HTTP port of {{ $labels.instance }}. Check its firewall and its sidecar."

      - alert: DisgoverJobNotRunning
        expr: sum by (job, name) (disgover_job_running) == 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "No host runs the job {{ $labels.name }}."

      # Hosts are scraped at different times, so a job that moves can be counted twice for a moment.
      - alert: DisgoverJobRunsTwice
        expr: sum by (job, name) (disgover_job_running) > 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Several hosts run the job {{ $labels.name }}, so they use different keepers. Compare their settings."

      # This reads the gauge, because increase() misses a counter's first event.
      - alert: DisgoverFailover
        expr: sum by (job, instance, condition) (max_over_time(disgover_conditions{condition=~"claimLost|paused"}[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reports {{ $labels.condition }}, so actors or the job may have been interrupted. See its log."

      - alert: DisgoverTakeover
        expr: sum by (job, instance) (increase(disgover_events_total{event="takeover"}[5m])) > 0
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has taken actors or a job from a host that did not respond."

      # A deploy restarts a host only once.
      - alert: DisgoverHostRestarting
        expr: changes(process_start_time_seconds{job="disgover"}[15m]) > 1
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps restarting. See the end of its previous log."

      - alert: DisgoverActorsStuck
        expr: sum by (job, instance, condition) (disgover_conditions{condition=~"claimUndecided|deactivateHanging|storeFull|sessionsFull|pledgesFull"}) > 0
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: "Some actors cannot start, because {{ $labels.instance }} reports {{ $labels.condition }}. See its log."

      # Adjust the failures per second to your traffic.
      - alert: DisgoverActorsFailing
        expr: sum by (job, prefix, code) (rate(disgover_events_total{event="actorFailed"}[2m])) > 0.1
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: "Actors keep failing during {{ $labels.code }}. Search the logs for actorFailing."

      - alert: DisgoverCallsWaiting
        expr: disgover_actor_calls_waiting > 100
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Calls queue up at {{ $labels.instance }}. Check its load, and how long activate takes."

      # This covers all other warnings, such as keepers whose lists differ. Every new keeper is young.
      - alert: DisgoverWarningPersists
        expr: disgover_conditions{condition!="young"} > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} keeps reporting {{ $labels.condition }}. Its log has the cause and the remedy."
