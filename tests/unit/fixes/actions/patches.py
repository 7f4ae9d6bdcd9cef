"""Objects and patches that are checked locally, against the API server and against the admission policy."""

import yaml

PASSWORD = "hunter2-correct"
_TEMPLATE = f"""
metadata: {{labels: {{app: web}}}}
spec:
  volumes: [{{name: tls, secret: {{secretName: tls}}}}, {{name: tmp, emptyDir: {{}}}}]
  containers:
    - name: web
      image: web:1
      env: [{{name: A, value: one}}, {{name: DB_PASSWORD, value: {PASSWORD}}}, {{name: B, value: two}}]
      resources: {{limits: {{memory: 128Mi}}}}
      volumeMounts: [{{name: tls, mountPath: /tls, readOnly: true}}]
    - {{name: log, image: "log:1"}}
"""
_BACKEND = "{service: {name: web, port: {number: 80}}}"


def build_body(kind):
    template = yaml.safe_load(_TEMPLATE)
    if kind in ("Deployment", "StatefulSet", "DaemonSet"):
        return {"spec": {"selector": {"matchLabels": {"app": "web"}}, "template": template}}
    if kind == "CronJob":
        template["spec"]["restartPolicy"] = "Never"
        return {"spec": {"schedule": "0 0 29 2 *", "jobTemplate": {"spec": {"template": template}}}}
    bodies = {
        "ConfigMap": f"data: {{mode: fast, level: info, password: {PASSWORD}}}",
        "Service": "spec: {selector: {app: web}, ports: [{name: http, port: 80}]}",
        "Ingress": f"spec: {{defaultBackend: {_BACKEND}}}",
        HPA: "spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: other}}",
    }
    return yaml.safe_load(bodies[kind])


def pod(members):
    return f"spec: {{template: {{spec: {{{members}}}}}}}"


def web(members):
    return pod(f"containers: [{{name: web, {members}}}]")


HPA, WEB = "HorizontalPodAutoscaler", "/spec/template/spec/containers/0"
ALLOWED = [
    *(
        ("Deployment", "strategic", patch)
        for patch in (
            web("image: 'web:2', command: [run], args: [--fast]"),
            web("env: [{name: C, value: ''}, {name: B, value: three}, {name: D, value: four}]"),
            web("env: [{name: B, value: x}, {name: A, value: z}]"),
            web("env: [{name: A, $patch: delete}]"),
            web("$setElementOrder/env: [{name: A}, {name: B}, {name: C}], env: [{name: C, value: c}]"),
            web("env: [{name: A, value: null, valueFrom: {fieldRef: {fieldPath: metadata.name}}}]"),
            web("env: [{name: M, valueFrom: {resourceFieldRef: {resource: limits.memory}}}]"),
            web("resources: {limits: {memory: 1024Mi, cpu: 0.5}, requests: {cpu: 0.1}}"),
            web("readinessProbe: {httpGet: {port: 80}, initialDelaySeconds: 0}, ports: [{containerPort: 80}]"),
            web("livenessProbe: {grpc: {port: 80}}, volumeMounts: [{name: tmp, mountPath: /t, readOnly: false}]"),
            pod("volumes: [{name: cfg, configMap: {name: web}}, {name: big, emptyDir: {sizeLimit: 2048Mi}}]"),
            pod("nodeSelector: {disk: ssd}, tolerations: [{key: spot, operator: Exists}]"),
            "spec: {replicas: 4, strategy: {$retainKeys: [type], type: Recreate}}",
            "spec: {strategy: {rollingUpdate: {$patch: replace, maxSurge: 2}}}",
        )
    ),
    ("Deployment", "json", f"[{{op: add, path: {WEB}/env/-, value: {{name: C, value: c}}}}]"),
    ("Deployment", "json", f"[{{op: test, path: {WEB}/name, value: web}}, {{op: remove, path: {WEB}/env/0}}]"),
    ("Deployment", "merge", "spec: {template: {metadata: {labels: {tier: front}, annotations: {checksum/a: b}}}}"),
    ("StatefulSet", "strategic", web("image: 'web:2'")),
    ("DaemonSet", "strategic", web("image: 'web:2'")),
    ("CronJob", "strategic", f"spec: {{suspend: true, jobTemplate: {{{web('env: [{name: C, value: c}]')}}}}}"),
    ("ConfigMap", "merge", "data: {mode: slow, level: null, empty: ''}"),
    ("Service", "strategic", "spec: {ports: [{name: admin, port: 81}], selector: {tier: front}}"),
    ("Service", "merge", "spec: {ports: [{port: 8080}], sessionAffinity: ClientIP}"),
    ("Ingress", "merge", "metadata: {annotations: {nginx.ingress.kubernetes.io/proxy-body-size: 8m}}"),
    (
        "Ingress",
        "merge",
        f"spec: {{rules: [{{http: {{paths: [{{path: /, pathType: Exact, backend: {_BACKEND}}}]}}}}]}}",
    ),
    (HPA, "merge", "spec: {maxReplicas: 6, behavior: {scaleDown: {stabilizationWindowSeconds: 60}}}"),
]
NOT_RESTORABLE = [
    ("Deployment", "metadata: {labels: {incidentcommander.io/managed: 'true'}}"),
    ("Deployment", "metadata: {annotations: {incidentcommander.io/offer: x}}"),
    ("Deployment", "metadata: {finalizers: [example.com/keep]}"),
    ("Deployment", "metadata: {ownerReferences: [{apiVersion: v1, kind: Pod, name: a, uid: '1'}]}"),
    ("ConfigMap", "immutable: true"),
    (HPA, "spec: {scaleTargetRef: {name: db}}"),
]
FORBIDDEN = [
    *(
        ("Deployment", patch)
        for patch in (
            pod("serviceAccountName: admin"),
            pod("hostPID: true"),
            pod("volumes: [{name: tmp, emptyDir: null, hostPath: {path: /data}}]"),
            pod("containers: [{name: extra, image: extra}]"),
            pod("initContainers: [{name: extra, image: extra}]"),
            pod("containers: [{name: log, volumeMounts: [{name: tls, mountPath: /tls}]}]"),
            web("securityContext: {runAsUser: 0}"),
            web("ports: [{containerPort: 80, hostPort: 80}]"),
            web("env: [{name: S, valueFrom: {secretKeyRef: {name: db, key: url}}}]"),
            web("envFrom: [{secretRef: {name: db}}]"),
            web("readinessProbe: {httpGet: {host: other.example, port: 80}}"),
            "spec: {template: {metadata: {labels: {azure.workload.identity/use: 'true'}}}}",
        )
    ),
    ("CronJob", f"spec: {{jobTemplate: {{{pod('serviceAccountName: admin')}}}}}"),
    ("Service", "spec: {type: NodePort}"),
    ("Ingress", "metadata: {annotations: {nginx.ingress.kubernetes.io/server-snippet: x}}"),
    *NOT_RESTORABLE,
]
CONTENT_TYPES = {
    "json": "application/json-patch+json",
    "merge": "application/merge-patch+json",
    "strategic": "application/strategic-merge-patch+json",
}
