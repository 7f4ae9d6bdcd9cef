# Does a fixed amount of work per request, which the 60m CPU limit slows down. The client keeps it busy.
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
                while (1) {
                  if ((getline line < "/tmp/busy") > 0) { for (n = 0; n < 400000; n++) x += n } else system("sleep 1")
                  close("/tmp/busy")
                  system("sleep 0.05")
                }
              }
          resources:
            requests: {cpu: 20m, memory: 8Mi}
            limits: {cpu: 60m, memory: 32Mi}
