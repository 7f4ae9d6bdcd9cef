title: A batch of Celery tasks
app: documents
answer: >-
  200 tasks arrive within 20 seconds, and the renderer clears them in about a minute. Do nothing.
group: harmless
expect: none
values: {QUEUE: thumbnails, RENDER_MS: 380}
inject: |
  traffic 12
  sleep 20
  traffic 2
