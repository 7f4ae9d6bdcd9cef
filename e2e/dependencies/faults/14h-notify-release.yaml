title: A harmless worker release
app: notify
answer: >-
  Release 1.7 of the dispatcher rewords a log line and consumes as before. Do nothing.
group: harmless
expect: none
values: {QUEUE: invitations, DIGEST_QUEUE: invitations.expiry}
edits:
  '1.7':
    notify_worker.py: |-
      s/delivered message/webhook sent for message/
inject: |
  kubectl set image deploy/dispatcher worker=docker.io/local/reference-platform:1.7
