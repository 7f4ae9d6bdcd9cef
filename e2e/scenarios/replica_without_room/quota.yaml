apiVersion: v1
kind: ResourceQuota
metadata:
  name: pods
  namespace: ${NAMESPACE}
spec:
  hard: {pods: "2"}
