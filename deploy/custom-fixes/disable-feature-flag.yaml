# Switches off an Unleash feature flag when a service's error ratio is high, and back on if the errors continue.
# The check fails if the flag is already off, so that the undo does not enable a flag that was off before the fix.
#
# Needs an Unleash token that may toggle the flag. Limit it to one project and environment if your edition allows that:
#   kubectl create secret generic disable-feature-flag -n NAMESPACE --from-file=token
# Adapt the target, the flags, PROJECT_URL, ENVIRONMENT and the queries. See docs/runbooks.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: disable-feature-flag}
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: disable-feature-flag
  annotations:
    incidentcommander.io/offer: |
      runbook: disable-feature-flag
      alerts: [CheckoutErrors]
      target: Deployment/checkout
      parameters:
        FLAG: {enum: [new-pricing]}
      check: [python, -uc, $(SCRIPT), check]
      undo: [python, -uc, $(SCRIPT), enable]
spec:
  suspend: true
  schedule: "@yearly" # required, but unused
  jobTemplate:
    spec:
      activeDeadlineSeconds: 120
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: disable-feature-flag
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: fix
              image: docker.io/library/python:3.15-slim-bookworm
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 64Mi}}
              command: [python, -uc, $(SCRIPT), disable]
              env:
                - {name: PROJECT_URL, value: "http://unleash:4242/api/admin/projects/default"}
                - {name: ENVIRONMENT, value: production}
                - {name: TOKEN, valueFrom: {secretKeyRef: {name: disable-feature-flag, key: token}}}
                - name: SCRIPT
                  value: |
                    import json, os, sys, urllib.parse, urllib.request

                    flag, environment = (urllib.parse.quote(os.environ[name], safe="") for name in ("FLAG", "ENVIRONMENT"))
                    url = f"{os.environ['PROJECT_URL']}/features/{flag}/environments/{environment}"
                    headers = {"Authorization": os.environ["TOKEN"].strip(), "Content-Type": "application/json"}

                    def call(path="", body=None):
                        try:
                            return urllib.request.urlopen(urllib.request.Request(url + path, body, headers), timeout=30)
                        except OSError as error:
                            sys.exit(f"{url}{path}: {error}")

                    wanted = "off" if sys.argv[1] == "disable" else "on"
                    if sys.argv[1] != "check":
                        call(f"/{wanted}", b"{}")
                    state = "on" if json.load(call())["enabled"] else "off"
                    print(f"{flag} is {state} in {environment}")
                    sys.exit(0 if state == wanted else f"expected it to be {wanted}")
---
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata: {name: disable-feature-flag}
spec:
  description: Switch off the feature flag that the alert names.
  match:
    alerts: [CheckoutErrors]
    promql:
      - name: error-ratio
        query: |
          (sum(rate(http_requests_total{service="checkout", code=~"5.."}[2m])) or vector(0))
            / sum(rate(http_requests_total{service="checkout"}[2m]))
        operator: ">"
        threshold: "0.05"
  steps:
    - name: disable
      action: RunJob
      actOn: Target
      parameters: {template: disable-feature-flag, FLAG: "${alert.labels.feature_flag}"}
  # Settling covers the SDK's refresh, a scrape and the query's range.
  verification: {settleSeconds: 180, windowSeconds: 240}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: disable-feature-flag}
spec:
  groups:
    - name: disable-feature-flag
      rules:
        - alert: CheckoutErrors
          expr: |
            sum by (namespace, service) (rate(http_requests_total{service="checkout", code=~"5.."}[2m]))
              / sum by (namespace, service) (rate(http_requests_total{service="checkout"}[2m])) > 0.05
          for: 1m
          labels: {severity: critical, feature_flag: new-pricing}
          annotations:
            summary: More than 5% of checkout requests fail.
