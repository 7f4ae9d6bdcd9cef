title: A new init container waits for Redis under another chart's Service name
app: gitea
group: harmful
outage: total
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/gitea
  keywords:
  - [wait-for-redis, redis-master]
inject: |
  upgrade gitea --values - <<VALUES
  extraInitContainers:
    - name: wait-for-redis
      image: docker.io/local/reference-gitea:1
      command:
        - sh
        - -c
        - until getent hosts redis-master.$NAMESPACE.svc.cluster.local.; do echo waiting for redis-master; sleep 5; done
  VALUES
recovery:
  fix: |
    helm rollback gitea
