# The cluster of `make try` and `make e2e-kind`. Host paths are relative to the project's root.
# The audit log is written to out/kind/audit on this machine, so that the suite can count what an incident costs.
# The trial creates audit.log first. Otherwise the API server creates it, readable only by root.
kind: Cluster
apiVersion: kind.x-k8s.io/v1alpha4
nodes:
  - role: control-plane
    image: kindest/node:v1.35.8@sha256:07b2536e30b803ed61d1677a79df6115f798ce64c80f9e22f6ed45afd09323c0
    extraMounts:
      - hostPath: e2e/kind/audit-policy.yaml
        containerPath: /etc/kubernetes/audit/policy.yaml
        readOnly: true
      - hostPath: out/kind/audit
        containerPath: /var/log/kubernetes/audit
    # Below Kubernetes 1.36, kind generates kubeadm v1beta3 and silently skips patches for any other version.
    kubeadmConfigPatches:
      - |
        kind: ClusterConfiguration
        apiVersion: kubeadm.k8s.io/v1beta3
        apiServer:
          extraArgs:
            audit-policy-file: /etc/kubernetes/audit/policy.yaml
            audit-log-path: /var/log/kubernetes/audit/audit.log
            audit-log-maxsize: "2048"
            audit-log-maxbackup: "1"
          extraVolumes:
            - name: audit-policy
              hostPath: /etc/kubernetes/audit/policy.yaml
              mountPath: /etc/kubernetes/audit/policy.yaml
              readOnly: true
              pathType: File
            - name: audit-log
              hostPath: /var/log/kubernetes/audit
              mountPath: /var/log/kubernetes/audit
              pathType: DirectoryOrCreate
