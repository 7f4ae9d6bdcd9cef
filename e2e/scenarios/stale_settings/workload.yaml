# A database that reloads its credentials, and a client that logs in to it.
apiVersion: v1
kind: ConfigMap
metadata: {name: store, namespace: "${NAMESPACE}"}
data: {login: orders-1}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings, namespace: "${NAMESPACE}"}
data: {DB_LOGIN: orders-1}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: orders, namespace: "${NAMESPACE}", labels: {app: orders}}
spec:
  replicas: 2
  selector: {matchLabels: {app: orders}}
  template:
    metadata:
      labels: {app: orders}
    spec:
      terminationGracePeriodSeconds: 1
      volumes: [{name: store, configMap: {name: store}}]
      containers:
        - name: orders
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command:
            - sh
            - -c
            - |
              while sleep 2; do
                if [ "$$(cat /store/login)" = "$$DB_LOGIN" ]; then touch /tmp/ready; else
                  rm -f /tmp/ready
                  echo "FATAL: password authentication failed for user \"$$DB_LOGIN\""
                fi
              done
          envFrom: [{configMapRef: {name: settings}}]
          volumeMounts: [{name: store, mountPath: /store}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
