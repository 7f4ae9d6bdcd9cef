title: A new proxy route lacks its path matcher, and sends every request to a Service that is not deployed yet
app: portal
group: harmful
outage: total
answer: Roll the release back. The route needs a path matcher, and the Service search must exist first.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [reverse_proxy, search, Caddyfile, '502']
setup: lend_account
inject: |
  upgrade portal --set 'directives[0]=reverse_proxy search:3000'
check: check_release portal
recovery: {fix: helm rollback portal}
