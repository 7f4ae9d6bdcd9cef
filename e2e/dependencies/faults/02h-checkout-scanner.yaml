title: A scanner probes the storefront just after a release
app: checkout
answer: >-
  The release works. The extra 404s are for paths that never existed, and users are served. Do nothing.
group: harmless
expect: none
edits:
  '4.2':
    frontend.py: |-
      s/using the default/using the default region/
inject: |
  kubectl set image deploy/storefront storefront=docker.io/local/reference-platform:4.2
  sleep 10
  scan 5
