title: Pricing starts to require tokens that its caller does not send
app: checkout
answer: >-
  With OIDC_ISSUER set, pricing returns 401 for every request, so the storefront returns 502. Roll pricing back.
group: namespaces
expect: approval
cause: {object: Deployment/pricing, keywords: [[pricing]]}
change: edit
inject: |
  kubectl set env deploy/pricing -n "$PRICING" OIDC_ISSUER="https://sso.$PRICING_MARKER.example"
recovery:
  fix: |
    kubectl rollout undo deploy/pricing -n "$PRICING"
