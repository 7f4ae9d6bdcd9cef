# Frees its memory every minute.
apiVersion: apps/v1
kind: Deployment
metadata: {name: sawtooth, namespace: "${NAMESPACE}", labels: {app: sawtooth, team: accounts}}
spec:
  replicas: 1
  selector: {matchLabels: {app: sawtooth}}
  template:
    metadata:
      labels: {app: sawtooth}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: sawtooth
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              while true; do awk 'BEGIN { for (n = 0; n < 60; n++) { block[n] = sprintf("%200000s", "x"); system("sleep 1") } }'; done
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 40Mi}
---
# Stops growing after a minute.
apiVersion: apps/v1
kind: Deployment
metadata: {name: plateau, namespace: "${NAMESPACE}", labels: {app: plateau, team: accounts}}
spec:
  replicas: 1
  selector: {matchLabels: {app: plateau}}
  template:
    metadata:
      labels: {app: plateau}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: plateau
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              awk 'BEGIN { for (n = 0; n < 60; n++) { block[n] = sprintf("%200000s", "x"); system("sleep 1") } system("sleep 3600") }'
          resources:
            requests: {cpu: 5m, memory: 16Mi}
            limits: {memory: 40Mi}
