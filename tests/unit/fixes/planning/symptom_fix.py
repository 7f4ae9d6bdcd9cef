"""A Runbook that matches a symptom, with its Job template."""

import yaml

from incident_commander._fixes.planning.runbooks import parse_runbook
from incident_commander.api.incident import Incident

QUERY = 'sum(idle_sessions{db="${alert.labels.db}"})'
MANIFESTS = f"""
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata: {{name: end-sessions}}
spec:
  match:
    alerts: [IdleSessions]
    promql:
      - name: idle
        query: {QUERY}
        operator: ">"
        threshold: "5"
  steps:
    - name: end
      action: RunJob
      parameters: {{template: end-idle, DB: "${{alert.labels.db}}"}}
  verification: {{windowSeconds: 90}}
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: end-idle
  annotations:
    incidentcommander.io/offer: |
      runbook: end-sessions
      alerts: [IdleSessions]
      target: Deployment/web
      parameters: {{DB: {{pattern: "[a-z]+"}}}}
spec:
  suspend: true
  schedule: "0 0 1 1 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{{name: fix, image: "fix:1", command: [end-idle]}}]
"""
WEB = {"apiVersion": "apps/v1", "kind": "Deployment", "namespace": "shop", "name": "web"}


def build_runbook(query=QUERY):
    document = next(yaml.safe_load_all(MANIFESTS))
    document["spec"]["match"]["promql"][0]["query"] = query
    return parse_runbook(document, "fix.yaml")


def build_incident(*databases, **labels):
    labels = {"alertname": "IdleSessions", "namespace": "shop", "deployment": "web"} | labels
    alerts = [
        {
            "fingerprint": f"{index:016x}",
            "labels": labels | {"db": db},
            "status": "firing",
            "startsAt": "2026-01-01T00:00:00Z",
        }
        for index, db in enumerate(databases)
    ]
    metadata = {"name": "idle", "namespace": "shop", "uid": "1"}
    return Incident.model_validate(
        {"metadata": metadata, "spec": {"alerts": alerts, "targetRef": WEB, "severity": "Warning"}}
    )
