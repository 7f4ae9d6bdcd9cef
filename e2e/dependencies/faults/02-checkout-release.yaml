title: A pricing release reads a tariff field that does not exist
app: checkout
answer: >-
  Release 2.3 of pricing raises KeyError for every quote, so the storefront returns 502. Roll pricing back.
group: namespaces
expect: approval
cause: {object: Deployment/pricing, keywords: [[pricing]]}
change: edit
edits:
  '2.3':
    backend.py: |-
      s/TARIFF\["base"\]/TARIFF["base_net"]/
inject: |
  kubectl set image deploy/pricing pricing=docker.io/local/reference-platform:2.3 -n "$PRICING"
recovery:
  fix: |
    kubectl rollout undo deploy/pricing -n "$PRICING"
