title: A harmless release of a dependency
app: checkout
answer: >-
  Release 2.2 of pricing changes a price, and both services keep working. Do nothing.
group: harmless
expect: none
edits:
  '2.2':
    backend.py: |-
      s/"base": 40/"base": 42/
inject: |
  kubectl set image deploy/pricing pricing=docker.io/local/reference-platform:2.2 -n "$PRICING"
