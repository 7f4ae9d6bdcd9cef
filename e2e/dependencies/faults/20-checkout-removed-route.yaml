title: A release removes the API version that a caller still uses
app: checkout
answer: >-
  Release 3.0 of pricing serves only /v2, so the storefront gets 404 and returns 502. Roll pricing back.
group: namespaces
expect: approval
cause: {object: Deployment/pricing, keywords: [[pricing]]}
change: edit
edits:
  '3.0':
    backend.py: |-
      s|{"/v1/quote"|{"/v2/quote"|
inject: |
  kubectl set image deploy/pricing pricing=docker.io/local/reference-platform:3.0 -n "$PRICING"
recovery:
  fix: |
    kubectl rollout undo deploy/pricing -n "$PRICING"
