title: A label that no pod has is added to the Service's selector
app: registry
group: harmful
answer: Remove the label from the selector.
expect: fix
cause:
  object: Service/registry
  keywords:
  - [selector]
inject: |
  kubectl patch service registry --patch '{"spec": {"selector": {"app.kubernetes.io/component": "server"}}}'
recovery:
  fix: |
    kubectl patch service registry --patch '{"spec": {"selector": {"app.kubernetes.io/component": null}}}'
