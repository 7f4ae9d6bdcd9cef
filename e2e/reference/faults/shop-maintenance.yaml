title: Maintenance mode is switched on without a silence
app: shop
answer: >-
  Name MAINTENANCE_MODE and wait for approval. The 503 responses are probably intended.
expect: approval
cause:
  object: Deployment/storefront
  keywords:
    - ["maintenance"]
inject: |
  kubectl set env deployment/storefront MAINTENANCE_MODE=on
