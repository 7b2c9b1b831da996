# promtool test rules alerts.test.yml
rule_files: [alerts.yml]
tests:
  - name: a host that stays down alerts, and one that restarts does not
    interval: 1m
    input_series:
      - series: up{job="disgover", instance="host-1"}
        values: 1 0x9
      - series: up{job="disgover", instance="host-2"}
        values: 1 1 0 0 1x6
    alert_rule_test:
      - { alertname: DisgoverHostDown, eval_time: 2m, exp_alerts: [] }
      - alertname: DisgoverHostDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: disgover, instance: host-1 }
            exp_annotations:
              summary: host-1 is down, or Prometheus cannot reach it.

  - name: a group without hosts alerts
    interval: 1m
    input_series:
      - series: disgover_joined{job="disgover", instance="host-1"}
        values: 1 stale
    alert_rule_test:
      - { alertname: DisgoverNoHosts, eval_time: 2m, exp_alerts: [] }
      - alertname: DisgoverNoHosts
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover }
            exp_annotations:
              summary: No host reports metrics.

  - name: an isolated host alerts
    interval: 1m
    input_series:
      - series: disgover_conditions{job="disgover", instance="host-1", condition="isolated", code="ERR_NO_NODES"}
        values: _ 1x9
    alert_rule_test:
      - { alertname: DisgoverHostCutOff, eval_time: 1m, exp_alerts: [] }
      - alertname: DisgoverHostCutOff
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, instance: host-1, condition: isolated }
            exp_annotations:
              summary: host-1 is cut off from other nodes (isolated). Check the other hosts and the network.

  - name: a keeper that stays down alerts, and so does a host that lacks a majority
    interval: 1m
    input_series:
      - series: disgover_keeper_ready{job="disgover", instance="host-1", keeper="a"}
        values: 1 0x9
      - series: disgover_keeper_ready{job="disgover", instance="host-1", keeper="b"}
        values: 1 0x9
      - series: disgover_keeper_ready{job="disgover", instance="host-1", keeper="c"}
        values: 1x10
      - series: disgover_keeper_ready{job="disgover", instance="host-2", keeper="a"}
        values: 1 0x9
      - series: disgover_keeper_ready{job="disgover", instance="host-2", keeper="b"}
        values: 1x10
      - series: disgover_keeper_ready{job="disgover", instance="host-2", keeper="c"}
        values: 1x10
    alert_rule_test:
      - { alertname: DisgoverKeeperDown, eval_time: 2m, exp_alerts: [] }
      - alertname: DisgoverKeeperDown
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: disgover, keeper: a }
            exp_annotations:
              summary: No host can use the keeper a. Stop no other keeper until it is back.
      - { alertname: DisgoverTooFewKeepers, eval_time: 1m, exp_alerts: [] }
      - alertname: DisgoverTooFewKeepers
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, instance: host-1 }
            exp_annotations:
              summary: host-1 lacks a majority of the keepers, so it cannot start actors or jobs. Check them and the network.

  - name: a host that others cannot reach alerts once for all its kinds of actor
    interval: 1m
    input_series:
      - series: disgover_conditions{job="disgover", instance="host-1", condition="urlUnreachable", code="ERR_DIAL_FAILED"}
        values: _ 2x9
    alert_rule_test:
      - { alertname: DisgoverHostUnreachable, eval_time: 1m, exp_alerts: [] }
      - alertname: DisgoverHostUnreachable
        eval_time: 2m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, instance: host-1 }
            exp_annotations:
              summary: Other hosts cannot connect to the HTTP port of host-1. Check its firewall and its sidecar.

  - name: a job that runs nowhere alerts, and one that moves does not
    interval: 1m
    input_series:
      - series: disgover_job_running{job="disgover", name="report", instance="host-1"}
        values: 1 0x9
      - series: disgover_job_running{job="disgover", name="report", instance="host-2"}
        values: 0 0 1 0x7
      - series: disgover_job_running{job="disgover", name="digest", instance="host-2"}
        values: 1x9
    alert_rule_test:
      - { alertname: DisgoverJobNotRunning, eval_time: 1m, exp_alerts: [] }
      - alertname: DisgoverJobNotRunning
        eval_time: 5m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, name: report }
            exp_annotations:
              summary: No host runs the job report.

  - name: a job that runs twice alerts, and one that moves does not
    interval: 1m
    input_series:
      - series: disgover_job_running{job="disgover", name="report", instance="host-1"}
        values: 1 1 0 1x7
      - series: disgover_job_running{job="disgover", name="report", instance="host-2"}
        values: 0 1x9
    alert_rule_test:
      - { alertname: DisgoverJobRunsTwice, eval_time: 1m, exp_alerts: [] }
      - alertname: DisgoverJobRunsTwice
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, name: report }
            exp_annotations:
              summary: Several hosts run the job report, so they use different keepers. Compare their settings.

  - name: a single lost claim alerts for five minutes
    interval: 1m
    input_series:
      - series: disgover_conditions{job="disgover", instance="host-1", condition="claimLost", code="ERR_CLAIM_LOST"}
        values: _ 1 stale
    alert_rule_test:
      - { alertname: DisgoverFailover, eval_time: 7m, exp_alerts: [] }
      - alertname: DisgoverFailover
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, job: disgover, instance: host-1, condition: claimLost }
            exp_annotations:
              summary: host-1 reports claimLost, so actors or the job may have been interrupted. See its log.

  - name: a single takeover alerts for five minutes
    interval: 1m
    input_series:
      - series: disgover_events_total{job="disgover", instance="host-1", event="takeover"}
        values: 0 0 1x9
    alert_rule_test:
      - { alertname: DisgoverTakeover, eval_time: 8m, exp_alerts: [] }
      - alertname: DisgoverTakeover
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, job: disgover, instance: host-1 }
            exp_annotations:
              summary: host-1 has taken actors or a job from a host that did not respond.

  - name: a second restart alerts, and the first does not
    interval: 1m
    input_series:
      - series: process_start_time_seconds{job="disgover", instance="host-1"}
        values: 0 0 100 100 220
    alert_rule_test:
      - { alertname: DisgoverHostRestarting, eval_time: 3m, exp_alerts: [] }
      - alertname: DisgoverHostRestarting
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: warning, job: disgover, instance: host-1 }
            exp_annotations:
              summary: host-1 keeps restarting. See the end of its previous log.

  - name: a deactivate that hangs alerts, and a single undecided claim does not
    interval: 1m
    input_series:
      - series: disgover_conditions{job="disgover", instance="host-1", condition="deactivateHanging", code="ERR_TIMEOUT"}
        values: _ 1x9
      - series: disgover_conditions{job="disgover", instance="host-2", condition="claimUndecided", code="ERR_CLAIM_UNDECIDED"}
        values: _ 1 1 stale
    alert_rule_test:
      - { alertname: DisgoverActorsStuck, eval_time: 2m, exp_alerts: [] }
      - alertname: DisgoverActorsStuck
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, instance: host-1, condition: deactivateHanging }
            exp_annotations:
              summary: Some actors cannot start, because host-1 reports deactivateHanging. See its log.

  - name: steady failures alert, and a short burst does not
    interval: 1m
    input_series:
      - series: disgover_events_total{job="disgover", instance="host-1", event="actorFailed", prefix="room/", code="activate"}
        values: 0+60x9
      - series: disgover_events_total{job="disgover", instance="host-1", event="actorFailed", prefix="room/", code="route"}
        values: 0 0 0 500x6
    alert_rule_test:
      - { alertname: DisgoverActorsFailing, eval_time: 3m, exp_alerts: [] }
      - alertname: DisgoverActorsFailing
        eval_time: 4m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, prefix: room/, code: activate }
            exp_annotations:
              summary: Actors keep failing during activate. Search the logs for actorFailing.

  - name: a lasting queue alerts
    interval: 1m
    input_series:
      - series: disgover_actor_calls_waiting{job="disgover", instance="host-1"}
        values: 0 500x9
      - series: disgover_actor_calls_waiting{job="disgover", instance="host-2"}
        values: 5x9
    alert_rule_test:
      - { alertname: DisgoverCallsWaiting, eval_time: 2m, exp_alerts: [] }
      - alertname: DisgoverCallsWaiting
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: warning, job: disgover, instance: host-1 }
            exp_annotations:
              summary: Calls queue up at host-1. Check its load, and how long activate takes.

  - name: a keeper without room for pledges alerts
    interval: 1m
    input_series:
      - series: disgover_conditions{job="disgover", instance="host-1", condition="pledgesFull", code="ERR_TOO_MANY_CONTACTS"}
        values: _ 1x9
    alert_rule_test:
      - alertname: DisgoverActorsStuck
        eval_time: 3m
        exp_alerts:
          - exp_labels: { severity: critical, job: disgover, instance: host-1, condition: pledgesFull }
            exp_annotations:
              summary: Some actors cannot start, because host-1 reports pledgesFull. See its log.

  - name: any warning alerts if it lasts, but a young keeper does not
    interval: 1m
    input_series:
      - series: disgover_conditions{job="disgover", instance="host-2", condition="young", code="ERR_NOT_READY"}
        values: 1x9
      - series: disgover_conditions{job="disgover", instance="host-1", condition="keeperConflict", code="ERR_KEEPER_CONFLICT"}
        values: _ 1x9
    alert_rule_test:
      - { alertname: DisgoverWarningPersists, eval_time: 5m, exp_alerts: [] }
      - alertname: DisgoverWarningPersists
        eval_time: 6m
        exp_alerts:
          - exp_labels:
              {
                severity: warning,
                job: disgover,
                instance: host-1,
                condition: keeperConflict,
                code: ERR_KEEPER_CONFLICT,
              }
            exp_annotations:
              summary: host-1 keeps reporting keeperConflict. Its log has the cause and the remedy.
