title: A worker release needs a field that producers do not send
app: notify
answer: >-
  Release 1.8 of the dispatcher raises KeyError for each message and requeues it. Roll it back; the messages are
  valid.
group: workers
expect: fix
cause: {object: Deployment/dispatcher, keywords: [[dispatcher]]}
change: edit
values: {QUEUE: emails, DIGEST_QUEUE: newsletter}
edits:
  '1.8':
    notify_worker.py: |-
      s/^    if "callback" in message:/    log.debug("rendering for %s", message["locale"])\n&/
inject: |
  kubectl set image deploy/dispatcher worker=docker.io/local/reference-platform:1.8
recovery:
  fix: |
    kubectl rollout undo deploy/dispatcher
