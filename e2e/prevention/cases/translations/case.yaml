title: Language models load on first use
story: Memory rises by a step whenever a rare language is first requested. All nine models fit in about three quarters
  of the limit.
software: python
healthy: true
workload: deployment/app
load:
  path: /v1/translations
  perSecond: 2
