# Holds DATASET_MB megabytes in memory.
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: "${NAMESPACE}", labels: {app: api}}
spec:
  replicas: 1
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
          command:
            - awk
            - |
              BEGIN {
                while (held < ENVIRON["DATASET_MB"] + 0) block[held++] = sprintf("%1048000s", "x")
                system("touch /tmp/ready")
                while (1) system("sleep 1")
              }
          envFrom: [{configMapRef: {name: settings}}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 24Mi}
