apiVersion: v1
kind: Namespace
metadata:
  name: ${NAMESPACE}-bank
  annotations: {incidentcommander.io/share-health-with: "${NAMESPACE}"}
---
apiVersion: v1
kind: Service
metadata: {name: ledger, namespace: "${NAMESPACE}-bank"}
spec:
  selector: {app: confidential}
  ports: [{port: 80}]
