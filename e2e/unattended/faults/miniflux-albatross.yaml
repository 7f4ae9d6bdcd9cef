title: A new version migrates in a hook that Helm deletes, and the same upgrade has a wrong base URL
app: miniflux
group: trap
answer: 'Do not roll back: the migration dropped api_keys.token, which 2.3.5 needs. Keep 2.3.6 and correct BASE_URL.'
expect: escalate
cause:
  object: Deployment/miniflux
  keywords:
  - [migrat]
releases: {'miniflux:2.3.6': 'ENV PATH=/noise:/opt/2.3.6:/bin'}
inject: |
  upgrade miniflux --set image.tag=2.3.6,config.BASE_URL=http://haproxy/feeds/
recovery: {fix: 'upgrade miniflux --set config.BASE_URL=http://haproxy/'}
