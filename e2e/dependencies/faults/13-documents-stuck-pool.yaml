title: Both processes of a Celery worker hang on a request
app: documents
answer: >-
  Two callbacks never respond, and the task has no time limit. The worker still sends heartbeats. Redis and the alert
  are in another namespace. Restart the renderer.
group: workers
expect: approval
cause: {object: Deployment/renderer, keywords: [[renderer]]}
values: {QUEUE: reports}
inject: |
  stall 2
recovery:
  fix: |
    kubectl rollout restart deploy/renderer
