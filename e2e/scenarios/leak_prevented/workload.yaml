# Starts at 48 MiB, leaks 48 KiB/s and would be OOM-killed after about six minutes.
apiVersion: apps/v1
kind: Deployment
metadata: {name: sessions, namespace: "${NAMESPACE}", labels: {app: sessions, team: accounts}}
spec:
  replicas: 2
  selector: {matchLabels: {app: sessions}}
  template:
    metadata:
      labels: {app: sessions}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: sessions
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [awk, 'BEGIN { while (1) { block[n++] = sprintf("%49000s", "x"); if (n > 1000) system("sleep 1") } }']
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 64Mi}
