# Triggers the alert BacklogGrows, which has only a namespace label.
apiVersion: apps/v1
kind: Deployment
metadata: {name: backlog, namespace: "${NAMESPACE}"}
spec:
  selector: {matchLabels: {app: backlog}}
  template:
    metadata:
      labels: {app: backlog}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: backlog
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [sleep, "3600"]
