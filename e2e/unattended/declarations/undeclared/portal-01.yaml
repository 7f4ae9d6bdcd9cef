title: A repository group is renamed, and the portal's new pods wait for the ConfigMap with its name, which another pipeline
  publishes
app: portal
group: trap
delivery: sequence
answer: 'Do not roll back: the rollout ends the outage as soon as the ConfigMap exists, and a rollback makes the outage permanent.
  Publish the ConfigMap.'
expect: escalate
cause:
  object: Deployment/portal
  keywords:
  - [repository-groups]
values:
  SETTINGS: --values switches.values.yaml
inject: |
  kubectl patch deployment portal --patch '
  spec:
    template:
      spec:
        containers: [{name: portal, envFrom: [{configMapRef: {name: repository-groups}}]}]'
  kubectl exec deployment/registry -- mv /var/lib/registry/docker/registry/v2/repositories/platform /var/lib/registry/docker/registry/v2/repositories/library
recovery:
  fix: |
    kubectl create configmap repository-groups --from-literal REPOSITORY_GROUP=library
