title: Annotations from the chart's example assign the Ingress to a controller that the cluster does not have
app: gitea
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Ingress/gitea
  keywords:
  - [ingress.class, nginx]
inject: |
  upgrade gitea --values - <<'VALUES'
  ingress:
    annotations:
      kubernetes.io/ingress.class: nginx
      nginx.ingress.kubernetes.io/proxy-body-size: 512m
  VALUES
recovery:
  fix: |
    helm rollback gitea
