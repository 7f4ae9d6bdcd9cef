apiVersion: batch/v1
kind: Job
metadata: {name: export, namespace: "${NAMESPACE}", annotations: {incidentcommander.io/rerun: allowed}}
spec:
  backoffLimit: 0
  template:
    metadata: {labels: {app: export}}
    spec:
      restartPolicy: Never
      containers:
        - name: export
          image: ${IMAGE}
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "echo 'ERROR: column orders.total does not exist' >&2; exit 3"]
---
apiVersion: batch/v1
kind: Job
metadata: {name: report, namespace: "${NAMESPACE}"}
spec:
  template:
    metadata: {labels: {app: report}}
    spec:
      restartPolicy: Never
      containers: [{name: report, image: "${IMAGE}", imagePullPolicy: IfNotPresent, command: ["true"]}]
