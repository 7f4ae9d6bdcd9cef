persistence: {enabled: true}
configData:
  storage:
    cache: {blobdescriptor: redis}
  redis:
    addr: redis:6379
    dialtimeout: 5s
    readtimeout: 5s
    writetimeout: 5s
    pool: {maxidle: 8, idletimeout: 300s}
