"""On a real API server, a deleted object returns as it was, and its manifest can be applied to it."""

import json
import subprocess
from datetime import UTC, datetime

import pytest
import yaml

from incident_commander._facts.kube.content import get_content
from incident_commander._fixes.actions.restore.allocations import release_taken_ports
from incident_commander._fixes.actions.restore.compute import RestoreRefused, compute_restore
from incident_commander._fixes.journal.journal import Journal
from incident_commander._fixes.journal.packing import pack, unpack
from incident_commander.api import kinds

pytestmark = pytest.mark.apiserver

POD = """{containers: [{name: app, image: "app:1", args: ["--password=$(PW)"], env: [
  {name: PW, valueFrom: {secretKeyRef: {name: db, key: pw}}},
  {name: URL, value: "amqp://app:$(PW)@broker"}, {name: FROM, value: ann@example.org}]}], restartPolicy: %s}"""
WORKLOAD = "selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: %s}" % (POD % "Always")
RULES = "rules: [{apiGroups: [''], resources: [pods], verbs: [get]}]"
BINDING = (
    "roleRef: {kind: ClusterRole, name: none, apiGroup: rbac.authorization.k8s.io}\nsubjects: [{kind: User, name: a}]"
)
WEBHOOKS = """webhooks: [{name: a.example.org, sideEffects: None, admissionReviewVersions: [v1],
  clientConfig: {service: {name: a, namespace: a}}}]"""
WHOLE = [
    (kinds.DEPLOYMENT, f"spec: {{replicas: 0, {WORKLOAD}}}"),
    (kinds.STATEFUL_SET, f"spec: {{replicas: 0, serviceName: it, {WORKLOAD}}}"),
    (kinds.DAEMON_SET, f"spec: {{{WORKLOAD}}}"),
    (kinds.CRON_JOB, "spec: {schedule: 0 0 29 2 *, jobTemplate: {spec: {template: {spec: %s}}}}" % (POD % "Never")),
    (kinds.CONFIG_MAP, 'immutable: true\ndata: {a.ini: "[mail]\\r\\nto = ann@example.org\\r\\n", empty: ""}'),
    (kinds.SERVICE, "spec: {clusterIP: None, ports: [{port: 80}]}"),
    (kinds.SERVICE, "spec: {type: ExternalName, externalName: db.example.org}"),
    (kinds.SERVICE, "spec: {clusterIP: 10.96.0.201, clusterIPs: [10.96.0.201], ports: [{port: 53, protocol: UDP}]}"),
    (
        kinds.SERVICE,
        "spec: {type: LoadBalancer, externalTrafficPolicy: Local, clusterIP: 10.96.0.202, healthCheckNodePort: 30051,"
        " ports: [{port: 80, nodePort: 30052}]}",
    ),
    (kinds.INGRESS, "spec: {defaultBackend: {service: {name: a, port: {number: 80}}}}"),
    (
        kinds.HORIZONTAL_POD_AUTOSCALER,
        "spec: {maxReplicas: 3, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: a}}",
    ),
    (kinds.POD_DISRUPTION_BUDGET, "spec: {minAvailable: 1, selector: {}}"),
    (kinds.NETWORK_POLICY, "spec: {podSelector: {}, ingress: [{}]}"),
    (kinds.RESOURCE_QUOTA, "spec: {hard: {pods: '3'}, scopes: [BestEffort]}"),
    (kinds.LIMIT_RANGE, "spec: {limits: [{type: Container, max: {cpu: '2'}}]}"),
    (kinds.SERVICE_ACCOUNT, "automountServiceAccountToken: false\nimagePullSecrets: [{name: registry}]"),
    (kinds.PRIORITY_CLASS, "value: 7\npreemptionPolicy: Never"),
    *((kind, RULES) for kind in (kinds.ROLE, kinds.CLUSTER_ROLE)),
    *((kind, BINDING) for kind in (kinds.ROLE_BINDING, kinds.CLUSTER_ROLE_BINDING)),
    *((kind, WEBHOOKS) for kind in (kinds.VALIDATING_WEBHOOK, kinds.MUTATING_WEBHOOK)),
]


class Site:
    def __init__(self, control_plane, namespace):
        self.plane, self.namespace = control_plane, namespace

    def build(self, kind, text, name="it"):
        metadata = {
            "name": f"{self.namespace}-{name}",
            "labels": {"a": "b"},
            "annotations": {"owner": "bob@example.org"},
        }
        return kind.body(metadata=metadata, **yaml.safe_load(text))

    def get_path(self, kind):
        scope = f"/namespaces/{self.namespace}" if kind.namespaced else ""
        return f"/{'apis' if kind.group else 'api'}/{kind.api_version}{scope}/{kind.plural}"

    def create(self, kind, manifest):
        return self.plane.request("POST", self.get_path(kind), manifest)

    def apply(self, manifest, *options):
        command = ["kubectl", "--kubeconfig", str(self.plane.kubeconfig), "-n", self.namespace, "apply", *options]
        command += ["--validate=false", "--show-managed-fields", "-o", "json", "-f", "-"]
        done = subprocess.run(command, input=json.dumps(manifest), text=True, capture_output=True, check=False)
        assert done.returncode == 0, done.stderr
        return json.loads(done.stdout)

    def delete(self, kind, obj):
        """Delete the object, and return the restore that its journal gives."""
        journal, now = Journal(store_emails=True), datetime.now(UTC)
        journal.record_object(kind, obj, now, listed=True)
        self.plane.request("DELETE", f"{self.get_path(kind)}/{obj['metadata']['name']}")
        journal.record_deletion(kind, obj, now)
        return compute_restore(kind, None, *unpack(pack(journal.take(now))))


@pytest.fixture
def site(control_plane, fresh_namespace):
    return Site(control_plane, fresh_namespace)


@pytest.mark.parametrize(("kind", "text"), WHOLE, ids=[kind.kind for kind, _ in WHOLE])
def test_a_deleted_object_returns_whole(site, kind, text):
    manifest = site.build(kind, text)
    original = site.create(kind, manifest)
    restore = site.delete(kind, original)
    restored = site.create(kind, restore.result)
    assert (get_content(kind, restored), restore.skipped) == (get_content(kind, original), [])
    assert get_content(kind, site.apply(manifest)) == get_content(kind, original)
    site.delete(kind, restored)


def test_the_manifest_completes_an_immutable_config_map(site):
    manifest = site.build(kinds.CONFIG_MAP, "immutable: true\ndata: {a: b, password: tulip42}\nbinaryData: {c: AAEC}")
    original = site.apply(manifest)
    restore = site.delete(kinds.CONFIG_MAP, original)
    assert restore.skipped == ["/binaryData/c", "/data/password"]
    site.create(kinds.CONFIG_MAP, restore.result)
    assert get_content(kinds.CONFIG_MAP, site.apply(manifest)) == get_content(kinds.CONFIG_MAP, original)


@pytest.mark.parametrize("options", [(), ("--server-side",)])
def test_a_taken_value_is_replaced_only_if_the_manifest_does_not_set_it(site, options):
    kind = kinds.SERVICE
    automatic = site.apply(site.build(kind, "spec: {type: NodePort, ports: [{port: 80}]}"), *options)
    restore = site.delete(kind, automatic)
    address, port = automatic["spec"]["clusterIP"], automatic["spec"]["ports"][0]["nodePort"]
    text = f"spec: {{type: NodePort, clusterIP: {address}, ports: [{{port: 80, nodePort: {port}}}]}}"
    pinned = site.apply(site.build(kind, text, "other"), *options)
    restore = release_taken_ports(restore, [pinned])
    assert restore.skipped == ["/spec/ports/0/nodePort"]
    site.create(kind, restore.result)

    restore = site.delete(kind, pinned)
    assert restore.pinned == ("/spec/clusterIP", "/spec/ports/0/nodePort")
    with pytest.raises(RestoreRefused, match=f"now uses {address}"):
        release_taken_ports(restore, [automatic])
