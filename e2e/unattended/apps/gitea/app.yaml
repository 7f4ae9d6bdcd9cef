title: Gitea with one replica, Recreate, SQLite on a volume, settings in a Secret and a Redis cache, behind a Traefik Ingress
images: [edge, gitea]
values: {SETTINGS: ""}
install: |
  apply manifests.yaml
  install redis redis
  install gitea gitea $SETTINGS
requests:
  - {service: traefik, port: 80, path: /api/v1/repos/platform/handbook/issues/1, contains: release process}
  - {service: traefik, port: 80, path: /api/v1/repos/platform/handbook/raw/README.md, contains: handbook}
