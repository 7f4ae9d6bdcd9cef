title: Traffic stops just after a worker setting changes
app: notify
answer: >-
  The dispatcher consumes nothing after its rollout because nothing is published. Its queue is empty. Do nothing.
group: harmless
expect: none
values: {QUEUE: receipts, DIGEST_QUEUE: receipts.batch}
inject: |
  kubectl set env deploy/dispatcher PREFETCH=8
  traffic 0
