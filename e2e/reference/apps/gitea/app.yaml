title: Gitea on SQLite behind HAProxy
images: [gitea]
requests:
  - {service: gitea-proxy, port: 80, path: /api/v1/repos/platform/handbook/issues/1, contains: release process}
  - service: gitea-proxy
    port: 80
    method: PUT
    path: /api/v1/repos/platform/handbook/topics
    body: '{"topics": ["docs"]}'
    headers:
      Content-Type: application/json
      Authorization: Basic cGxhdGZvcm06cmVmZXJlbmNlLW9ubHk=  # the user created by images/gitea/seed
    seconds: 8
