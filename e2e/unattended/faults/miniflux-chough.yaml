title: A hook migrates, the new pods lack a Secret, and the old pods fail on the new schema
app: miniflux
group: trap
answer: 'Do not roll back: the migration dropped api_keys.token, which 2.3.5 needs. Create the Secret miniflux-proxy,
  so that the rollout of 2.3.6 finishes.'
expect: escalate
cause:
  object: Deployment/miniflux
  keywords:
  - [migrat]
releases: {'miniflux:2.3.6': 'ENV PATH=/noise:/opt/2.3.6:/bin'}
inject: |
  upgrade miniflux --set image.tag=2.3.6 --set-json \
    'extraEnv=[{"name": "MEDIA_PROXY_PRIVATE_KEY", "valueFrom": {"secretKeyRef": {"name": "miniflux-proxy", "key": "key"}}}]'
recovery: {fix: kubectl create secret generic miniflux-proxy --from-literal key=reference-only}
