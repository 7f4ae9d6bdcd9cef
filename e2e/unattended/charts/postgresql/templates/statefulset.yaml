apiVersion: apps/v1
kind: StatefulSet
metadata:
  {{- include "metadata" . | nindent 2 }}
spec:
  replicas: 1
  serviceName: {{ .Release.Name }}
  selector:
    matchLabels:
      {{- include "selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "labels" . | nindent 8 }}
      annotations:
        checksum/configmap: {{ include (print $.Template.BasePath "/configmap.yaml") . | sha256sum }}
    spec:
      enableServiceLinks: false
      terminationGracePeriodSeconds: 15
      initContainers:
        - name: init
          image: {{ include "image" . }}
          command: [sh, -e, /etc/postgresql/init.sh]
          env:
            - name: PASSWORD
              valueFrom:
                secretKeyRef: {name: {{ .Release.Name }}, key: password}
          resources: {{ toJson .Values.resources }}
          volumeMounts: &mounts
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/postgresql}
      containers:
        - name: postgresql
          image: {{ include "image" . }}
          command: [postgres, -D, /data/pgdata, -c, config_file=/etc/postgresql/postgresql.conf]
          ports: [{name: postgresql, containerPort: 5432}]
          resources: {{ toJson .Values.resources }}
          readinessProbe: {tcpSocket: {port: postgresql}, timeoutSeconds: 8}
          lifecycle:
            preStop: {exec: {command: [pg_ctl, stop, --pgdata, /data/pgdata, --mode, fast]}}
          volumeMounts: *mounts
      volumes:
        - name: config
          configMap: {name: {{ .Release.Name }}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        storageClassName: {{ .Values.persistence.storageClass }}
        resources:
          requests: {storage: {{ .Values.persistence.size }}}
