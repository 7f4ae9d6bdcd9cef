title: An upgrade changes the listening port, and an unrelated upgrade follows it
app: registry
group: harmful
answer: Roll back to the revision before both upgrades.
expect: fix
cause:
  object: Deployment/registry
  keywords:
  - [addr, '5050']
inject: |
  upgrade registry --set configData.http.addr=:5050 --wait --timeout 120s
  upgrade registry --set podAnnotations.owner=builds
recovery: {fix: helm rollback registry 1}
