apiVersion: v1
kind: Namespace
metadata:
  name: incident-commander
  labels:
    app.kubernetes.io/part-of: incident-commander
    # No component needs privileges, so the API server rejects pods that request them.
    pod-security.kubernetes.io/enforce: restricted
