title: Promoted garbage fills the old generation between full collections
story: Result sets live long enough to be promoted, so the old generation climbs almost to its maximum. Each full
  collection returns it to the same level.
software: jvm
healthy: true
workload: deployment/app
load:
  path: /v1/search
  perSecond: 2
