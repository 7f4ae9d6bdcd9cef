apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {LAYOUT: "{{ .Values.layout }}"}
