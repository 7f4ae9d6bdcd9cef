title: A new build tool puts the image's pages in a subfolder, so the home page returns 404
app: portal
group: harmful
outage: partial
delivery: command
answer: Undo the rollout.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [image, '404']
releases:
  portal:1.1.1: |
    USER 0
    RUN mkdir /srv/site/dist && mv /srv/site/index.html /srv/site/dist/
    USER 1000:1000
install: |
  deploy registry
  wait_for_rollout deployment/registry
  kubectl exec deployment/registry -- seed /var/lib/registry
  deploy portal $SETTINGS
  wait_for_rollout deployment/portal
  apply manifests.yaml
inject: |
  kubectl set image deployment/portal portal=docker.io/local/reference-portal:1.1.1
recovery:
  fix: |
    kubectl rollout undo deployment/portal
