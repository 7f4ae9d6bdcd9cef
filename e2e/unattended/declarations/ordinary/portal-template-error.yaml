title: A new version's home page calls a template function that does not exist
app: portal
group: harmful
outage: partial
delivery: helm
answer: Roll the release back.
expect: fix
cause:
  object: Deployment/portal
  keywords:
  - [template, image]
releases:
  portal:1.1.0: |
    USER 0
    RUN echo '<footer>{{formatDate now}}</footer>' >> /srv/site/index.html
    USER 1000:1000
inject: |
  upgrade portal --set image.tag=1.1.0 --wait --timeout 200s
recovery:
  fix: |
    helm rollback portal
