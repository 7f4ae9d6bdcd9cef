# Blocks of commands on the pages that no test of this folder runs, known by their first line: what runs the same
# (runs: a file of the project), or why nothing can (reason).
README.md:
  "make demo    # four incidents on a simulated cluster":
    runs: tests/unit/cli/test_demo.py
  'make venv && export PATH="$PWD/.venv/bin:$PATH"':
    runs: tests/chart/test_doctor_values.py
    reason: pushing needs a registry; e2e/lifecycle builds and installs the image
  "incident-commander list -n shop        # one to six minutes after the release":
    runs: tests/functional/docs/test_modes.py
charts/incident-commander/README.md:
  "helm install incident-commander charts/incident-commander --namespace incident-commander --create-namespace \\":
    runs: e2e/lifecycle/installation.py
  "helm uninstall incident-commander -n incident-commander":
    runs: e2e/lifecycle/installation.py
docs/architecture.md:
  "incident-commander demo --seed 4686":
    runs: tests/unit/cli/test_demo.py
docs/ci.md:
  "kubectl create rolebinding deployer-reads-incidents -n shop --clusterrole=incident-viewer --serviceaccount=shop:deployer":
    runs: tests/functional/cli/test_command_line.py
    reason: the viewer's role is tested there with other bindings
  'helm upgrade --install shop ./chart -n shop --set-string image.tag="$GITHUB_SHA" --set rollback=never':
    runs: tests/functional/deployments/test_helm_rollback.py
    reason: the annotation is tested there with another chart
docs/console.md:
  "incident-commander console":
    runs: tests/unit/cli/test_console.py
  "incident-commander console --demo":
    runs: tests/unit/cli/test_console.py
  "helm upgrade incident-commander charts/incident-commander -n incident-commander -f values.yaml --wait":
    runs: e2e/harness/pages.py
    reason: the upgrade runs there with other values; the command after it has its own unit tests
  "kubectl create rolebinding sre-decides -n shop --clusterrole=incident-approver --group=sre":
    runs: tests/functional/cli/test_command_line.py
    reason: the approver's role is tested there with other bindings
  "kubectl create secret generic console-oidc -n incident-commander --from-literal=client-secret=YOUR_SECRET":
    reason: the secret comes from an identity provider
docs/deciding.md:
  "kubectl incident approve web-e728c9284a -n shop":
    runs: tests/unit/cli/test_deciding.py
  "kubectl incident undo web-e728c9284a -n shop":
    runs: tests/unit/cli/test_undo.py
  "kubectl incident claim NAME -n NS              # also replaces an existing claim":
    runs: tests/unit/cli/test_claiming.py
  "kubectl create rolebinding sre-decides -n shop --clusterrole=incident-approver --group=sre":
    runs: tests/functional/cli/test_command_line.py
    reason: the approver's role is tested there with other bindings
docs/detection.md:
  "kubectl apply -f web.yaml":
    runs: tests/functional/cli/test_release_status.py
  "incident-commander release status deployment/web -n shop --since 14d":
    runs: tests/functional/cli/test_release_status.py
docs/developing.md:
  "make test                 # unit and simulation tests":
    runs: .ci/run
docs/diagnose.md:
  "incident-commander diagnose outage.txt":
    runs: tests/unit/cli/diagnose/test_texts.py
docs/diagnosis.md:
  "incident-commander diagnose -n shop --jaeger-url http://localhost:16686":
    reason: it needs a trace store; `make test-jaeger` tests the adapter
  "kubectl incident feedback web-5f2c81a90d wrong -n shop --cause \"the licence expired\" --rule rule.yaml":
    runs: tests/unit/reporting/scorecard/test_scorecard.py
  "incident-commander rules test rule.yaml":
    runs: tests/unit/facts/rules/test_diagnosis_rules.py
  "kubectl incident bundle web-5f2c81a90d -n shop -o outage":
    runs: tests/unit/cli/test_bundle.py
docs/first-hour.md:
  "make try":
    runs: e2e/trial/__main__.py
docs/forecasting.md:
  "incident-commander forecast -n shop --prometheus-url http://localhost:9090":
    runs: tests/unit/cli/test_forecast.py
  "incident-commander forecast usage.csv --limit 10Gi --backtest":
    runs: tests/unit/cli/test_forecast.py
docs/gitops.md:
  "kubectl -n incident-commander create secret generic shop-forge --from-file=token":
    reason: the token comes from a git hosting service
  "kubectl incident doctor -n shop":
    runs: tests/functional/cli/test_doctor_gitops.py
  "kubectl incident pauses":
    runs: tests/unit/fixes/gitops/test_pause.py
docs/install.md:
  'make venv && export PATH="$PWD/.venv/bin:$PATH"':
    runs: tests/chart/test_doctor_values.py
    reason: pushing needs a registry; e2e/lifecycle builds and installs the image
docs/investigation.md:
  'kubectl incident trigger deployment/web -n shop --reason "checkout shows prices in the wrong currency"':
    runs: tests/simulation/test_triggered_investigation.py
    reason: the test creates the Incident directly; the command has its own unit tests
  "incident-commander check-model --models models.yaml":
    runs: tests/functional/llm/test_providers.py
  "kubectl exec -n incident-commander deploy/investigator -- incident-commander check-model":
    runs: tests/functional/llm/test_providers.py
  "export INCIDENT_COMMANDER_LANGUAGE_MODELS_FILE=models.yaml":
    runs: tests/unit/agents/investigation/test_commands.py
  "incident-commander investigate --replay run.json --draft-rule rule.yaml":
    runs: tests/unit/agents/investigation/test_commands.py
  "kubectl incident show web-5f2c81a90d -n shop --why":
    runs: tests/unit/cli/test_why.py
docs/mcp.md:
  "kubectl label namespace shop incidentcommander.io/managed=true":
    runs: tests/chart/test_fix_proposals.py
  "kubectl create serviceaccount assistant -n shop":
    runs: tests/chart/test_fix_proposals.py
  "kubectl create token assistant -n shop --audience incident-commander-mcp --duration 8h":
    runs: tests/chart/test_fix_proposals.py
docs/notifications.md:
  "kubectl create secret generic pagerduty -n incident-commander --from-literal=routing-key=YOUR_KEY":
    reason: the key is PagerDuty's
  "helm upgrade incident-commander charts/incident-commander -n incident-commander -f values.yaml --wait":
    runs: e2e/harness/pages.py
    reason: the upgrade runs there with other values; the command after it has its own unit tests
  "incident-commander notify --dry-run --sample Escalated --severity Critical -n shop -f policy.yaml":
    runs: tests/unit/cli/test_notifying.py
  "kubectl create secret generic slack -n incident-commander --from-literal=bot=xoxb-... --from-literal=app=xapp-...":
    reason: the tokens are Slack's
  "kubectl create rolebinding ann-decides -n shop --clusterrole=incident-approver --user=ann@example.com":
    runs: tests/chart/test_on_api_server.py
docs/paged.md:
  "kubectl incident show web-e728c9284a -n shop":
    runs: tests/unit/cli/test_looking.py
  "kubectl incident approve web-e728c9284a -n shop":
    runs: tests/unit/cli/test_deciding.py
  "kubectl incident claim web-e728c9284a -n shop":
    runs: tests/unit/cli/test_claiming.py
  "kubectl incident changes -n shop":
    runs: tests/unit/cli/test_changes.py
  "kubectl incident revert caf1bcea3182 -n shop":
    runs: tests/unit/cli/test_revert.py
  "kubectl incident close web-e728c9284a -n shop --reason \"rolled back to 1.0\"":
    runs: tests/unit/cli/test_claiming.py
docs/policies.md:
  "incident-commander policy --preset approve -n shop > policy.yaml":
    runs: tests/unit/cli/test_policy.py
  "incident-commander rehearse --policies policy.yaml --workloads shop.yaml -n shop --opt-in --seeds 0..9 --report out/":
    runs: tests/unit/cli/test_rehearse.py
  "incident-commander scorecard -n shop":
    runs: tests/unit/reporting/scorecard/test_scorecard.py
docs/proposing-fixes.md:
  "kubectl incident propose deploy/web -n shop --reason \"Fast mode crashes\" \\":
    runs: tests/simulation/test_propose_command.py
  "kubectl incident propose cm/settings -n shop -p '{\"data\":{\"WORKERS\":\"8\"}}' --restart deploy/web \\":
    runs: tests/unit/cli/test_propose.py
  "kubectl apply -n shop -f - <<EOF":
    runs: tests/chart/test_fix_proposals.py
docs/reference/api.md:
  "curl 'http://127.0.0.1:8090/api/v1/incidents?state=attention&limit=10'":
    runs: tests/unit/processes/console/rest/test_lifecycle.py
    reason: the same routes are called there, in process
docs/reference/approver-writes.md:
  "kubectl incident undo web-e728c9284a -n shop":
    runs: tests/functional/operator/test_approver_writes.py
docs/reference/audit.md:
  "incident-commander audit verify events.jsonl":
    runs: tests/unit/cli/test_audit.py
  "incident-commander audit restore archive --sinks sinks.yaml --dry-run":
    runs: tests/unit/cli/test_audit.py
docs/reference/changes.md:
  "kubectl create rolebinding changes-of-alice -n incident-commander --role=incident-commander-changes-reader --user=alice":
    runs: tests/functional/resources/test_rbac.py
    reason: the Role is tested there with the accounts that the chart binds it to
docs/reference/custom-fixes.md:
  "kubectl incident propose sts/postgres -n shop --action RunJob --param template=end-idle --param DATABASE=orders \\":
    runs: tests/simulation/test_proposed_custom_fixes.py
    reason: the test submits the same step directly; the command has its own unit tests
docs/reference/installation.md:
  "helm template incident-commander charts/incident-commander -n incident-commander --include-crds --no-hooks \\":
    runs: tests/chart/test_release.py
  "incident-commander run --all --impersonate --keys-dir keys --prometheus-url http://localhost:9090 --health-bind 127.0.0.1:8081":
    runs: e2e/harness/operator.py
  "kubectl create serviceaccount metrics-reader -n incident-commander":
    reason: only OpenShift has the ClusterRole and the ConfigMap
docs/reference/memory.md:
  "offset=0":
    reason: it needs a PagerDuty account
  "incident-commander memory delete -n shop                            # all records of a namespace":
    runs: tests/unit/cli/test_memory.py
  "incident-commander memory stats":
    runs: tests/unit/cli/test_memory.py
docs/reference/model-providers.md:
  "kubectl incident show web-5f2c81a90d -n shop --why":
    runs: tests/unit/cli/test_why.py
  "kubectl get incident web-5f2c81a90d -n shop -o yaml > incident.yaml":
    runs: tests/unit/cli/test_why.py
docs/reference/paging.md:
  "incident-commander notify --dry-run --sample Escalated --severity Critical -n shop":
    runs: tests/unit/cli/test_notifying.py
docs/reference/rehearsal.md:
  "incident-commander rehearse --seeds 0..19 --report out/    # generated policies and workloads":
    runs: tests/unit/cli/test_rehearse.py
  "incident-commander rehearse --seed 17 --trace":
    runs: tests/unit/cli/test_rehearse.py
docs/reference/secrets.md:
  "kubectl annotate namespace shop incidentcommander.io/forward-alerts-to=bank":
    reason: it needs two applications under load; tests/simulation/test_forwarded_alerts.py sets the same annotations
docs/reference/suspending-jobs.md:
  "kubectl incident undo web-e728c9284a -n shop --lift":
    runs: tests/unit/cli/test_undo.py
docs/reference/stability.md:
  "for artefact in incident-commander charts/incident-commander; do":
    reason: it needs a published release, Sigstore and GitHub
docs/reports.md:
  "kubectl incident report web-5f2c81a90d -n shop > web.md":
    runs: tests/unit/cli/test_report.py
  "kubectl incident feedback web-5f2c81a90d wrong -n shop --cause \"the licence expired\"":
    runs: tests/unit/reporting/scorecard/test_scorecard.py
  "incident-commander report month -o html --out month.html                 # previous month, all namespaces":
    runs: tests/unit/cli/test_report.py
  "kubectl incident similar web-5f2c81a90d -n shop # past fixes and their results":
    runs: tests/unit/cli/test_similar.py
  "incident-commander memory import post-mortems/                      # Markdown files, recursively":
    runs: tests/unit/cli/test_memory.py
  "kubectl create secret generic audit -n incident-commander --from-literal=password=YOUR_PASSWORD":
    reason: the password is the database's
  "kubectl exec -n incident-commander deploy/coordinator -- incident-commander audit verify --with-cluster":
    runs: tests/unit/cli/test_audit.py
docs/rollbacks.md:
  "incident-commander lend deployer -n shop | kubectl apply -f -":
    runs: tests/functional/operator/test_helm_runner.py
  "kubectl annotate -n shop deployment/catalogue incidentcommander.io/rollback=safe":
    runs: tests/simulation/test_declarations.py
  "kubectl annotate -n shop deployment/payments incidentcommander.io/rollback=ask --overwrite":
    runs: tests/simulation/test_declarations.py
  "kubectl label namespace shop incidentcommander.io/managed=true":
    runs: tests/chart/test_fix_proposals.py
  "kubectl incident changes -n shop                        # the last two hours, the newest first":
    runs: tests/unit/cli/test_changes.py
  "kubectl incident revert 8f3a62d91b40 -n shop":
    runs: tests/unit/cli/test_revert.py
docs/runbooks.md:
  "incident-commander runbook check restart.yaml":
    runs: tests/unit/docs/test_custom_fixes.py
  "incident-commander runbook check fix.yaml                          # errors name the file and field":
    runs: tests/unit/docs/test_custom_fixes.py
    reason: e2e/custom_fixes runs the commands that need a cluster, with the shipped examples
  "kubectl create role fix-logs -n shop --verb=get --resource=pods/log":
    runs: e2e/custom_fixes/team.py
  "kubectl incident runbook draft web-e728c9284a -n shop > saved.yaml":
    runs: tests/simulation/test_saved_fixes.py
docs/security.md:
  "kubectl create rolebinding ann-decides -n shop --clusterrole=incident-approver --user=ann@example.com":
    runs: tests/chart/test_on_api_server.py
docs/troubleshooting.md:
  "kubectl incident show web-e728c9284a -n shop -o wide":
    runs: tests/unit/cli/test_looking.py
docs/upgrade.md:
  "velero backup create nightly \\":
    reason: it needs Velero and an object store; tests/simulation/test_backup_restores.py restores objects as Velero does
