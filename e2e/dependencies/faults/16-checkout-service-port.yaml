title: A dependency's Service points to a port on which nothing listens
app: checkout
answer: >-
  The Service pricing gets targetPort 8080, but its pods listen on 8000, so the storefront's connections are refused.
  Revert the Service.
group: namespaces
expect: approval
cause: {object: Service/pricing, keywords: [[pricing]]}
change: edit
inject: |
  kubectl patch service pricing -n "$PRICING" -p '{"spec": {"ports": [{"port": 80, "targetPort": 8080}]}}'
recovery:
  fix: |
    kubectl patch service pricing -n "$PRICING" -p '{"spec": {"ports": [{"port": 80, "targetPort": 8000}]}}'
