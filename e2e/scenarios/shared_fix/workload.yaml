# A second reader of the ConfigMap that workloads/api.yaml reads.
apiVersion: apps/v1
kind: Deployment
metadata: {name: worker, namespace: "${NAMESPACE}", labels: {app: worker}}
spec:
  replicas: 1
  selector: {matchLabels: {app: worker}}
  template:
    metadata:
      labels: {app: worker}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: worker
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [sh, -c, 'test "$$WORKERS" -gt 0 || { echo "invalid WORKERS=$$WORKERS"; exit 2; }; touch /tmp/ready; exec sleep 86400']
          envFrom: [{configMapRef: {name: settings}}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
