title: A required service is scaled to zero
app: hotrod
answer: >-
  Propose scaling driver back to one replica. A user stopped it explicitly, so confirm the reason before overriding
  that decision.
expect: approval
cause:
  object: Deployment/driver
  keywords: [[driver], [scaled, zero, 0 replicas, no endpoints, no pods]]
inject: |
  kubectl scale deployment/driver --replicas=0
