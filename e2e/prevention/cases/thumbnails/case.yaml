title: A new fast path does not close its file
story: The new release returns early for unmodified images and leaves the file open. The process stays up at its
  descriptor limit and fails requests with EMFILE.
software: node
healthy: false
workload: deployment/app
load:
  path: /v1/thumbnails
  perSecond: 2
resource: file descriptors
cause: release
exhaustsAfterSeconds: 1030
