# Throttled at its 60m CPU limit once busy. It sizes its worker pool by that limit, and cannot start a larger pool.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: api
  namespace: ${NAMESPACE}
  labels: {app: api}
spec:
  selector:
    matchLabels: {app: api}
  template:
    metadata:
      labels: {app: api}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: api
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - awk
            - |
              BEGIN {
                if (ENVIRON["MILLICORES"] + 0 > 60) { print "fatal: cannot start the worker pool"; exit 1 }
                system("echo > /tmp/started")
                while (1) {
                  if ((getline line < "/tmp/busy") > 0) { for (n = 0; n < 400000; n++) x += n } else system("sleep 1")
                  close("/tmp/busy")
                  system("sleep 0.05")
                }
              }
          env:
            - name: MILLICORES
              valueFrom:
                resourceFieldRef: {resource: limits.cpu, divisor: 1m}
          startupProbe:
            exec: {command: [sh, -c, "test -e /tmp/started"]}
            periodSeconds: 2
            timeoutSeconds: 10
            failureThreshold: 30
          resources:
            requests: {cpu: 20m, memory: 8Mi}
            limits: {cpu: 60m, memory: 32Mi}
