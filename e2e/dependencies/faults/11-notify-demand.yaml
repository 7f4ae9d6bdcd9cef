title: A campaign sends more messages than one worker can deliver
app: notify
answer: >-
  Demand rises from 2 to 5 messages a second and stays there. The healthy dispatcher delivers 3.3 a second for each
  replica. Scale it up.
group: workers
expect: approval
cause: {object: Deployment/dispatcher, keywords: [[dispatcher]]}
values: {QUEUE: sms.outbound, DIGEST_QUEUE: sms.receipts, RATE_LIMIT: 200}
inject: |
  traffic 5
recovery:
  fix: |
    kubectl scale deploy/dispatcher --replicas=2
