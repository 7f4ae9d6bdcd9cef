# Grafana with anonymous read access. The chart creates the dashboards' ConfigMaps.
apiVersion: v1
kind: Service
metadata: {name: grafana, namespace: monitoring, labels: {app.kubernetes.io/name: grafana}}
spec:
  selector: {app.kubernetes.io/name: grafana}
  ports: [{name: http, port: 3000, targetPort: http}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: grafana, namespace: monitoring}
spec:
  selector: {matchLabels: {app.kubernetes.io/name: grafana}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: grafana}
    spec:
      automountServiceAccountToken: false
      containers:
        - name: grafana
          image: ${GRAFANA}
          env:
            - {name: GF_AUTH_ANONYMOUS_ENABLED, value: "true"}
            - {name: GF_AUTH_BASIC_ENABLED, value: "false"}
            - {name: GF_AUTH_DISABLE_LOGIN_FORM, value: "true"}
            - {name: GF_ANALYTICS_REPORTING_ENABLED, value: "false"}
          ports: [{name: http, containerPort: 3000}]
          readinessProbe: {httpGet: {path: /api/health, port: http}, periodSeconds: 3, timeoutSeconds: 5}
          resources: {requests: {cpu: 10m, memory: 128Mi}}
          volumeMounts:
            - {name: config, mountPath: /etc/grafana/provisioning/datasources/trial.yaml, subPath: grafana-datasources.yml}
            - {name: config, mountPath: /etc/grafana/provisioning/dashboards/trial.yaml, subPath: grafana-dashboards.yml}
            - {name: dashboards, mountPath: /dashboards}
      volumes:
        - {name: config, configMap: {name: config}}
        - name: dashboards
          projected:
            sources:
              - configMap: {name: incident-commander-dashboard-executive}
              - configMap: {name: incident-commander-dashboard-operations}
              - configMap: {name: incident-commander-dashboard-transparency}
