title: The last service of a chain runs without its cache
app: travel
answer: >-
  With --cache=none, rates needs over two seconds. Rates and fares still return 200, but search times out. Roll rates
  back.
group: namespaces
expect: approval
cause: {object: Deployment/rates, keywords: [[rates]]}
change: edit
inject: |
  kubectl patch deploy/rates -n "$RATES" --type=json \
    -p '[{"op": "replace", "path": "/spec/template/spec/containers/0/args/0", "value": "--cache=none"}]'
recovery:
  fix: |
    kubectl rollout undo deploy/rates -n "$RATES"
