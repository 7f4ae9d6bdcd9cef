title: A release renames a field of its response
app: travel
answer: >-
  Release 5.0 of fares returns price instead of amount. Fares looks healthy, but search raises KeyError. Roll fares
  back.
group: namespaces
expect: approval
cause: {object: Deployment/fares, keywords: [[fares]]}
change: edit
edits:
  '5.0':
    backend.py: |-
      s/{"amount": amount}/{"price": amount}/
inject: |
  kubectl set image deploy/fares fares=docker.io/local/reference-platform:5.0 -n "$FARES"
recovery:
  fix: |
    kubectl rollout undo deploy/fares -n "$FARES"
