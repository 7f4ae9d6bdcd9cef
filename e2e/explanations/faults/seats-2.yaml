title: A variable names a Service that does not exist
app: seats
answer: PRICING_URL of seats names pricing-v2, which does not resolve. Restore the previous value.
expect: approval
cause:
  object: Deployment/seats
  categories: [HarmfulChange, ConfigurationChanged, ApplicationError, DependencyAddressWrong, DNSResolutionFailure, CrashAfterRollout]
  keywords:
    - [PRICING_URL, pricing-v2]
healthy:
  - {title: Steady traffic}
  - title: After a harmless release of pricing
    change: |
      kubectl set image deploy/pricing pricing=docker.io/local/reference-services:2
inject: |
  kubectl set env deploy/seats "PRICING_URL=http://pricing-v2.$NAMESPACE.svc.cluster.local."
