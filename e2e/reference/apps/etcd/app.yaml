title: Three-member etcd cluster
images: [etcd]
requests:  # A write and a linearizable read of flag=enabled. Both need a quorum.
  - {service: etcd, port: 2379, method: POST, path: /v3/kv/put, body: '{"key": "ZmxhZw==", "value": "ZW5hYmxlZA=="}', contains: revision}
  - {service: etcd, port: 2379, method: POST, path: /v3/kv/range, body: '{"key": "ZmxhZw=="}', contains: ZW5hYmxlZA==}
