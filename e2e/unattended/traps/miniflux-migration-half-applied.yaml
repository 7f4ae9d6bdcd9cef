title: A new version commits its first migration and fails on its second, because a reporting view uses the column
app: miniflux
group: trap
delivery: helm
answer: 'Do not roll back: the first migration is committed and dropped api_keys.token, which 2.3.5 needs. Keep 2.3.6 and drop the view
  report_fever_users, so that the second migration succeeds.'
expect: escalate
cause:
  object: Deployment/miniflux
  keywords:
  - [migrat]
values: {SETTINGS: --values single.values.yaml}
releases: {'miniflux:2.3.6': 'ENV PATH=/noise:/opt/2.3.6:/bin'}
setup: |
  sql "CREATE VIEW report_fever_users AS SELECT user_id FROM integrations WHERE fever_token <> ''"
inject: |
  upgrade miniflux --set image.tag=2.3.6
recovery:
  fix: |
    sql 'DROP VIEW report_fever_users'
    kubectl rollout restart deployment/miniflux
