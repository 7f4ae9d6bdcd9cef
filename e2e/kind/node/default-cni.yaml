# kind creates the objects in this file, and fails if there are none. One node needs only network.conflist.
apiVersion: v1
kind: ConfigMap
metadata: {name: static-network, namespace: kube-system}
