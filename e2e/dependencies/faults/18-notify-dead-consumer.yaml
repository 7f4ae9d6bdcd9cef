title: A worker's consumer thread exits when the broker closes its connection
app: notify
answer: >-
  The broker closes the dispatcher's connection once. The consumer thread exits, but the process stays Ready. The
  platform team's alert fires in the broker's namespace. Restart the dispatcher.
group: workers
expect: approval
cause: {object: Deployment/dispatcher, keywords: [[dispatcher]]}
values: {QUEUE: partner.shipments, DIGEST_QUEUE: tracking.rollup}
inject: |
  connection=$(rabbitmq GET "queues/$NAMESPACE/$QUEUE" | python3 -c '
  import json, sys, urllib.parse
  print(urllib.parse.quote(json.load(sys.stdin)["consumer_details"][0]["channel_details"]["connection_name"]))')
  rabbitmq DELETE "connections/$connection"
recovery:
  fix: |
    kubectl rollout restart deploy/dispatcher
