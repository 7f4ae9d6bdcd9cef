apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: "${NAMESPACE}", labels: {incidentcommander.io/e2e: "true"}}
provisioner: incidentcommander.io/e2e-simulated
allowVolumeExpansion: true
volumeBindingMode: WaitForFirstConsumer
