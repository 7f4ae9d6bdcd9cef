title: A worker waits forever for one webhook
app: notify
answer: >-
  One webhook never responds, and the dispatcher has no timeout. It stays connected, holds its prefetched messages and
  logs nothing about it. Restart it.
group: workers
expect: approval
cause: {object: Deployment/dispatcher, keywords: [[dispatcher]]}
values: {QUEUE: order.events, DIGEST_QUEUE: order.digest}
inject: |
  stall 1
recovery:
  fix: |
    kubectl rollout restart deploy/dispatcher
