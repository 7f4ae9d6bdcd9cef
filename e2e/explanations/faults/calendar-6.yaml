title: A Service selects a label that no pod has
app: calendar
answer: The Service radicale now selects track=stable and has no endpoints. Revert the edit.
expect: approval
cause:
  object: Service/radicale
  categories: [HarmfulChange, ConfigurationChanged, ServiceSelectsNothing]
  keywords:
    - [radicale]
    - [select]
healthy:
  - {title: Steady traffic}
  - title: After a harmless edit of the ConfigMap radicale
    change: |
      kubectl get configmap radicale -o yaml | sed 's/timeout = 30/timeout = 45/' | kubectl replace -f -
      kubectl rollout restart deploy/radicale
inject: |
  kubectl patch service radicale -p '{"spec": {"selector": {"track": "stable"}}}'
