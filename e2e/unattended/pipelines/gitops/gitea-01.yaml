title: The Ingress refers to a compression middleware that Traefik does not have
app: gitea
group: harmful
outage: total
answer: Restore the previous revision, and revert the commit. Traefik drops a router whose middleware does not exist.
expect: fix
cause:
  object: Ingress/gitea
  keywords:
  - [middleware, Ingress]
delivery: argocd
install: |
  apply manifests.yaml
  install redis redis
  install_from_git application gitea
inject: |
  commit gitea 'ingress: {annotations: {traefik.ingress.kubernetes.io/router.middlewares: compress@file}}'
check: check_next_commit gitea
cleanup: remove_layout
recovery:
  fix: commit gitea '{}'
