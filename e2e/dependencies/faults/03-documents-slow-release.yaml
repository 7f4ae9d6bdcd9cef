title: A Celery release loads its fonts for every task
app: documents
answer: >-
  Release 3.1 of the renderer needs four seconds for each task. Nothing fails, but the queue grows. Roll it back.
group: workers
expect: fix
cause: {object: Deployment/renderer, keywords: [[renderer]]}
change: edit
colocated: [BROKER]
values: {QUEUE: invoices}
edits:
  '3.1':
    tasks.py: |-
      s/^    runtime.request/    load_fonts()\n&/
inject: |
  kubectl set image deploy/renderer worker=docker.io/local/reference-platform:3.1
recovery:
  fix: |
    kubectl rollout undo deploy/renderer
