title: Month-end brings more tasks than one Celery worker can run
app: documents
answer: >-
  Demand rises from 2 to 4.6 tasks a second and stays there. The healthy renderer finishes about 3 a second for each
  replica. Scale it up.
group: workers
expect: approval
cause: {object: Deployment/renderer, keywords: [[renderer]]}
colocated: [BROKER]
values: {QUEUE: celery, RENDER_MS: 620}
inject: |
  traffic 4.6
recovery:
  fix: |
    kubectl scale deploy/renderer --replicas=2
