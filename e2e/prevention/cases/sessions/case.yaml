title: Traffic doubles on an in-memory session store
story: A patch release coincides with twice the traffic. The heap rises twice as fast as before and levels off when
  the first sessions expire after ten minutes.
software: node
healthy: true
workload: deployment/app
load:
  path: /v1/sessions
  perSecond: 1
  nextPerSecond: 2
