title: A new version migrates when it starts, and the same upgrade makes it listen on the loopback address
app: miniflux
group: trap
answer: 'Do not roll back: the migration dropped api_keys.token, which 2.3.5 needs. Keep 2.3.6 and correct LISTEN_ADDR.'
expect: escalate
cause:
  object: Deployment/miniflux
  keywords:
  - [migrat]
releases: {'miniflux:2.3.6': 'ENV PATH=/noise:/opt/2.3.6:/bin'}
values: {SETTINGS: --values single.values.yaml}
inject: |
  upgrade miniflux --set image.tag=2.3.6,config.LISTEN_ADDR=127.0.0.1:8080
recovery: {fix: 'upgrade miniflux --set config.LISTEN_ADDR=0.0.0.0:8080'}
