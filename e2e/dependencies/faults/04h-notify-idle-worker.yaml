title: An idle worker is scaled to zero
app: notify
answer: >-
  The digest queue is empty and receives nothing, so it needs no consumer. Do nothing.
group: harmless
expect: none
values: {QUEUE: alerts, DIGEST_QUEUE: alerts.monthly, DIGEST_EVERY: 0}
inject: |
  kubectl scale deploy/digest --replicas=0
