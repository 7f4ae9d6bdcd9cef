title: Open files accumulate until an idle timeout applies
story: The service holds a file open for each feed that was read in the last twelve minutes. Descriptors rise steadily
  and level off at about two thirds of the limit.
software: node
healthy: true
workload: deployment/app
load:
  path: /v1/feeds
  perSecond: 2
