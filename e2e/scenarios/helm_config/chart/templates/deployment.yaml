# Exits only if version 2 runs with the layout "columns".
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, labels: {app: api}}
spec:
  replicas: 2
  selector: {matchLabels: {app: api}}
  template:
    metadata:
      labels: {app: api}
      annotations: {checksum/config: "{{ .Values.layout | sha256sum }}"}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: api
          image: "{{ .Values.image }}"
          imagePullPolicy: IfNotPresent
          command: [sh, -c, 'test "$VERSION/$LAYOUT" != 2/columns || exit 2; touch /tmp/ready; exec sleep 86400']
          env: [{name: VERSION, value: "{{ .Release.Revision }}"}]
          envFrom: [{configMapRef: {name: settings}}]
          readinessProbe:
            exec: {command: [cat, /tmp/ready]}
            periodSeconds: 2
          resources:
            requests: {cpu: 5m, memory: 8Mi}
            limits: {memory: 32Mi}
