# Triggers the alert WebIsWrong, which names the Deployment web.
apiVersion: v1
kind: ConfigMap
metadata:
  name: wrong-alert
  namespace: ${NAMESPACE}
