# Exits if WORKERS is not a number.
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: "${NAMESPACE}", labels: {app: api}}
spec:
  replicas: 2
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: api
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [sh, -c, 'test "$$WORKERS" -gt 0 || exit 2; touch /tmp/ready; exec sleep 86400']
          env: [{name: WORKERS, value: "4"}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
