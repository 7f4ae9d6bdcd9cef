# Two identical workloads with a Secret each. A release leaves no old pod, so a rollback must start one.
apiVersion: v1
kind: Secret
metadata: {name: web, namespace: "${NAMESPACE}"}
stringData: {GREETING: hello}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, namespace: "${NAMESPACE}", labels: {app: web}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, "8080"]
          envFrom: [{secretRef: {name: web}}]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
          resources: {requests: {cpu: 5m, memory: 8Mi}, limits: {memory: 32Mi}}
---
apiVersion: v1
kind: Secret
metadata: {name: twin, namespace: "${NAMESPACE}"}
stringData: {GREETING: hello}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: twin, namespace: "${NAMESPACE}", labels: {app: twin}}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: twin}}
  template:
    metadata: {labels: {app: twin}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: twin
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [httpd, -f, -p, "8080"]
          envFrom: [{secretRef: {name: twin}}]
          readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 2}
          resources: {requests: {cpu: 5m, memory: 8Mi}, limits: {memory: 32Mi}}
