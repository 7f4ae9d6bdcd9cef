# Leaks 256 KiB/s and is OOM-killed after three minutes.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: session-store
  namespace: ${NAMESPACE}
  labels: {app: session-store}
spec:
  selector:
    matchLabels: {app: session-store}
  template:
    metadata:
      labels: {app: session-store}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: session-store
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [awk, 'BEGIN { while (1) { block[n++] = sprintf("%131000s", "x"); system("sleep 0.5") } }']
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 48Mi}
