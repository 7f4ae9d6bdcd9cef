title: A Service gets the wrong target port
app: seats
answer: The Service pricing targets port 3000, but its pods listen on 8000. Revert the edit.
expect: approval
cause:
  object: Service/pricing
  categories: [HarmfulChange, ConfigurationChanged, ServiceWrongPort]
  keywords:
    - [pricing]
    - [port]
healthy:
  - {title: Steady traffic}
  - title: After a restart of seats
    change: |
      kubectl rollout restart deploy/seats
inject: |
  kubectl patch service pricing -p '{"spec": {"ports": [{"port": 80, "targetPort": 3000}]}}'
