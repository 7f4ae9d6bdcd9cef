apiVersion: v1
kind: ConfigMap
metadata:
  name: web-settings
  namespace: ${NAMESPACE}
data: {currency: EUR}
