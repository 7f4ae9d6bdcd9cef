image: {repository: docker.io/local/reference-web, tag: "1"}
resources:
  requests: {cpu: 5m, memory: 48Mi}
  limits: {memory: 256Mi}
persistence: {storageClass: reference, size: 1Gi}
auth: {database: app, username: app, password: reference-only}
# The Service of a primary. If it is set, this release is that primary's streaming standby.
standbyOf: ""
hba:
  - local all all trust
  - host replication postgres all trust
  - host all all all md5
config:
  max_connections: 30
  shared_buffers: 16MB
  synchronous_commit: "off"
  fsync: "off"
  jit: "off"
  log_lock_waits: "on"
  password_encryption: md5
