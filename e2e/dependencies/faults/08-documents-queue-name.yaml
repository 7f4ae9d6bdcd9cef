title: A Celery worker listens to a renamed queue before the producer uses it
app: documents
answer: >-
  The renderer's -Q now names an empty queue, while the API still writes to the old one. Redis and the alert are in
  another namespace. Roll the renderer back.
group: workers
expect: fix
cause: {object: Deployment/renderer, keywords: [[renderer]]}
change: edit
values: {QUEUE: pdf}
inject: |
  kubectl patch deploy/renderer --type=json \
    -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/args/4", "value": "pdf-default"}]'
recovery:
  fix: |
    kubectl rollout undo deploy/renderer
