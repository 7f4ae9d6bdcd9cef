title: An early return leaks pooled connections
story: Duplicate orders have always left their HikariCP connection checked out. After a routine restart the pool
  drains again, until requests time out waiting for a connection.
software: jvm
healthy: false
workload: deployment/app
load:
  path: /v1/orders
  perSecond: 2
resource: HikariCP connection pool
cause: chronic
exhaustsAfterSeconds: 930
