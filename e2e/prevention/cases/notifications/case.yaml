title: A release leaks event listeners
story: The new release adds a listener per request and never removes it. The closures fill the V8 heap, and Node.js
  aborts below the container limit.
software: node
healthy: false
workload: deployment/app
load:
  path: /v1/notifications
  perSecond: 2
resource: Node.js heap
cause: release
exhaustsAfterSeconds: 1020
