replicaCount: 1
persistence: {enabled: true}
