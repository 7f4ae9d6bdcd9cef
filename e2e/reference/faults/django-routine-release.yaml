title: A good release and requests for missing pages
app: django
answer: >-
  Do nothing. The release rolls out without errors, and a few 404s are normal.
expect: none
inject: |
  kubectl exec deployment/django -- python3 -c '
  from http.client import HTTPConnection
  for path in ("/favicon.ico", "/robots.txt", "/pages/careers/"):
      connection = HTTPConnection("nginx", timeout=15)
      connection.request("GET", path)
      connection.getresponse().read()'
  kubectl set image deployment/django django=docker.io/local/reference-web:2
