# Defragments an application's etcd one member at a time, the leader last, and then clears NOSPACE alarms.
# A member serves no requests during its turn, so the Job stops unless every member is healthy. It never compacts.
#
# Needs three or more voting members with the JSON gateway (on by default) and without etcd's user authentication.
# For mutual TLS, use an https ENDPOINT and create the Secret `defragment-etcd` with ca.crt, tls.crt and tls.key.
# Adapt the target, ENDPOINT and the `service` label. See docs/runbooks.md.
apiVersion: v1
kind: ServiceAccount
metadata: {name: defragment-etcd}
automountServiceAccountToken: false
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: defragment-etcd
  annotations:
    incidentcommander.io/offer: |
      runbook: defragment-etcd
      alerts: [EtcdFragmented]
      target: StatefulSet/etcd
      check: [python, -uc, $(SCRIPT), check]
spec:
  suspend: true
  schedule: "@yearly" # required, but unused
  jobTemplate:
    spec:
      activeDeadlineSeconds: 900
      template:
        spec:
          restartPolicy: Never
          serviceAccountName: defragment-etcd
          enableServiceLinks: false
          securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
          containers:
            - name: fix
              image: docker.io/library/python:3.15-slim-bookworm
              securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
              resources: {requests: {cpu: 10m, memory: 32Mi}, limits: {memory: 64Mi}}
              volumeMounts: [{name: tls, mountPath: /tls, readOnly: true}]
              workingDir: /tls
              command: [python, -uc, $(SCRIPT), defragment]
              env:
                - {name: ENDPOINT, value: "http://etcd:2379"}
                - {name: PAUSE_SECONDS, value: "10"} # lets a member catch up after its turn
                - name: SCRIPT
                  value: |
                    import json, os, ssl, sys, time, urllib.request

                    endpoint, tls = os.environ["ENDPOINT"], None
                    if endpoint.startswith("https:"):
                        tls = ssl.create_default_context(cafile="ca.crt")
                        tls.verify_flags &= ~ssl.VERIFY_X509_STRICT  # Many private CAs omit the key identifiers.
                        tls.load_cert_chain("tls.crt", "tls.key")

                    def call(url, path, timeout=15, **body):
                        try:
                            data = json.dumps(body).encode()
                            return json.load(urllib.request.urlopen(f"{url}/v3/{path}", data, timeout, context=tls))
                        except OSError as error:
                            sys.exit(f"stopped: {path} failed on {url}: {error}")

                    def list_healthy_members():
                        """Return each member's URL, the leader's last. Exit if any member is unhealthy."""
                        members = call(endpoint, "cluster/member/list")["members"]
                        if len(members) < 3 or any(m.get("isLearner") or not m.get("clientURLs") for m in members):
                            sys.exit("stopped: the cluster needs three or more members, all started and voting")
                        is_leader = {}
                        for member in members:
                            url = member["clientURLs"][0]
                            call(url, "kv/range", key="AA==", count_only=True)  # linearizable: waits until caught up
                            status = call(url, "maintenance/status")
                            if errors := [error for error in status.get("errors", []) if "NOSPACE" not in error]:
                                sys.exit(f"stopped: {url} reports {errors}")
                            is_leader[url] = status.get("leader") == member["ID"]
                        return sorted(is_leader, key=is_leader.get)

                    if sys.argv[1] == "check":
                        print("healthy:", *list_healthy_members())
                        sys.exit()
                    done = set()
                    while url := next((url for url in list_healthy_members() if url not in done), None):
                        before = call(url, "maintenance/status")["dbSize"]
                        call(url, "maintenance/defragment", timeout=240)
                        print(f"defragmented {url} from {before} to {call(url, 'maintenance/status')['dbSize']} bytes")
                        done.add(url)
                        time.sleep(float(os.environ["PAUSE_SECONDS"]))
                    for alarm in call(endpoint, "maintenance/alarm", action="GET").get("alarms", []):
                        if alarm["alarm"] == "NOSPACE":
                            call(endpoint, "maintenance/alarm", action="DEACTIVATE", **alarm)
                            print("cleared a NOSPACE alarm")
          volumes: [{name: tls, secret: {secretName: defragment-etcd, optional: true}}]
---
apiVersion: incidentcommander.io/v1alpha1
kind: Runbook
metadata: {name: defragment-etcd}
spec:
  description: Defragment etcd one member at a time, the leader last.
  match:
    alerts: [EtcdFragmented]
    promql:
      - name: reclaimable-quota
        query: max((etcd_mvcc_db_total_size_in_bytes{service="etcd"} - etcd_mvcc_db_total_size_in_use_in_bytes) / etcd_server_quota_backend_bytes)
        operator: ">"
        threshold: "0.3"
  steps:
    - name: defragment
      action: RunJob
      actOn: Target
      parameters: {template: defragment-etcd}
  verification: {settleSeconds: 60, windowSeconds: 120}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata: {name: defragment-etcd}
spec:
  groups:
    - name: defragment-etcd
      rules:
        - alert: EtcdFragmented
          expr: |
            max by (namespace, service) (
              (etcd_mvcc_db_total_size_in_bytes{service="etcd"} - etcd_mvcc_db_total_size_in_use_in_bytes) / etcd_server_quota_backend_bytes
            ) > 0.3
          for: 1m
          labels: {severity: warning}
          annotations:
            summary: Free pages take up more than 30% of an etcd member's quota.
