"""``propose`` reads files as the real kubectl does, and compares what Helm and Kustomize render with an API server."""

import base64
import json
import random
import ssl
import subprocess
import threading
from datetime import UTC, datetime
from functools import partial
from http.server import BaseHTTPRequestHandler, HTTPServer

import pytest

from charts.helm import helm
from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._cli.propose.inputs import read_manifests
from incident_commander._cli.work.failure import CommandError
from incident_commander._fixes.actions.write import build_apply_request
from incident_commander._processes.user_requests.fix_proposals.manifests import select_steps
from incident_commander.api import kinds
from incident_commander.errors import Invalid
from tests.chart.test_fix_proposals import cluster, create_target, executor, explain_denial, send_fresh  # noqa: F401
from tests.controlplane.pki import Authority
from tests.functional.docs.blocks import ROOT
from tests.functional.installed import wait
from tests.unit.fixes.actions import patches
from tests.unit.fixes.actions.test_patch_object import patch

# ruff: noqa: F811 - the imported fixtures
pytestmark = pytest.mark.apiserver

HEAD = "apiVersion: example.test/v1\nkind: Sample\nmetadata: {name: a}\n"
JSON = '{"apiVersion": "example.test/v1", "kind": "Sample", "metadata": {"name": "%s"}, "n": 1, "n": [1.0, 1e3]}'
WORDS = "y n yes no on off true false null ~ = << 2026-01-31 2026-1-3T1:2:3Z 12:30 1:2:3.5 1e999 .infinity 0b-1".split()  # noqa: SIM905
FILES = {
    "merge keys": f"{HEAD}a: &a {{p: 1, q: 1}}\nb: &b {{q: 2, r: 2}}\nc: {{p: 0, <<: [*a, *b], r: 3}}\n",
    "quoted merge key": f"{HEAD}a: {{'<<': {{p: 1}}}}\n",
    "anchor defined again": f"{HEAD}a: &a 1\nb: *a\nc: &a [2]\nd: *a\n",
    "keys": f"{HEAD}a: {{1: a, 0x10: b, on: c, N: d, 1.5: e, 1e3: f, 2026-01-31: g, k: 1, k: 2}}\n",
    "tags": f"{HEAD}a: [!!str 1, !!int '2', !!float 3, !!binary aGk=, !local 4, !!null '']\n",
    "last line": f"{HEAD}a: |\n  text",
    "CRLF": f"{HEAD}a: |\n  b\n  c\n---\n{HEAD.replace('name: a', 'name: b')}".replace("\n", "\r\n"),
    "separators": f"# only a comment\n---# a\n{HEAD}--- \n\ufeff{HEAD.replace('name: a', 'name: b')}...\n",
    "JSON stream": JSON % "a" + "\n" + JSON % "b" + JSON % "c",
    "JSON, then YAML": f"{JSON % 'b'}\n---\n{HEAD}",
    "List": f'{{"apiVersion": "v1", "kind": "List", "items": [{JSON % "a"}, {JSON % "b"}]}}',
    "infinity": f"{HEAD}a: .inf\n",
    "null key": f"{HEAD}a: {{~: 1}}\n",
    "anchor of another document": f"{HEAD}a: &a 1\n---\n{HEAD}a: *a\n",
    "merge of a scalar": f"{HEAD}a: {{<<: 1}}\n",
}
APP = """\
apiVersion: v1
kind: Service
metadata:
  name: db
  annotations:
spec:
  type: NodePort
  clusterIP: ""
  ports: [{name: tcp, port: 53, nodePort: null}, {name: udp, port: 54, protocol: UDP}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  replicas: 0
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      hostNetwork: false
      priorityClassName: ""
      tolerations: []
      securityContext: {}
      containers:
        - name: db
          image: db:1
          resources: {limits: {cpu: 0.5}}
          env: [{name: EXTRA, value: a}, {name: EMPTY, value: ""}]
      volumes: [{name: scripts, configMap: {name: db, defaultMode: 0o550}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: db}, data: {mode: slow}}
---
{apiVersion: v1, kind: Secret, metadata: {name: db}, stringData: {key: open-sesame}}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: db}, spec: {hard: {pods: 10, cpu: 0.5}}}
---
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: NAMESPACE}, value: 1, globalDefault: false}
---
{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: NAMESPACE}, handler: runc}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: db}
spec: {podSelector: {}, ingress: [{ports: [{port: 53}]}]}
"""
HOOK = "---\n{apiVersion: v1, kind: Pod, metadata: {name: check, annotations: {helm.sh/hook: test}}}\n"


def generate_scalars(seed):
    chance = random.Random(seed)
    for _ in range(1500):
        digits = "".join(chance.choices("0011789_.eEaf-+:", k=chance.choice((1, 2, 3, 4))))
        long_number = str(chance.randrange(10 ** chance.randrange(1, 23)))
        prefix = chance.choice(("", "", "+", "-")) + chance.choice(("", "", "0", "0o", "0O", "0x", "0b", ".", "1"))
        word = "".join(chance.choice((letter, letter.upper())) for letter in chance.choice(WORDS))
        yield from (text for text in (prefix + digits, prefix + long_number, word) if text[-1] != ":" and text != "-")


def read_with_kubectl(assets, path):
    """Return the objects as kubectl would send them, or None if it refuses the file."""
    command = [assets.kubectl, "patch", "--local", "--type=merge", "-p={}", "-o=json", f"-f={path}"]
    done = subprocess.run(command, capture_output=True, text=True, check=False, env={"KUBECONFIG": "/dev/null"})
    return None if done.returncode else json.loads("[" + done.stdout.replace("}\n{", "},{") + "]")


@pytest.mark.parametrize("seed", range(3))
def test_scalars(control_plane_assets, tmp_path, seed):
    texts = list(generate_scalars(seed))
    (path := tmp_path / "a.yaml").write_text(HEAD + "a:\n" + "".join(f"- {text}\n" for text in texts))
    (ours,), (theirs,) = read_manifests([path], None, recursive=False), read_with_kubectl(control_plane_assets, path)
    # kubectl rounds an integer that does not fit in 64 bits.
    round_large = lambda value: float(value) if type(value) is int and abs(value) >= 2**63 else value  # noqa: E731
    values = zip(texts, map(round_large, ours["a"]), map(round_large, theirs["a"]), strict=True)
    assert [(text, a, b) for text, a, b in values if repr(a) != repr(b)] == []


@pytest.mark.parametrize(
    ("name", "encoding"), [*((name, "utf-8") for name in FILES), ("CRLF", "utf-8-sig"), ("CRLF", "utf-16")]
)
def test_files(control_plane_assets, tmp_path, name, encoding):
    (path := tmp_path / "a.yaml").write_bytes(FILES[name].encode(encoding))
    try:
        ours = read_manifests([path], None, recursive=False)
    except CommandError:
        ours = None
    assert json.dumps(ours, sort_keys=True) == json.dumps(read_with_kubectl(control_plane_assets, path), sort_keys=True)


async def select(cluster, namespace, objects):
    client = await KubernetesCluster.connect(str(cluster.plane.kubeconfig))
    try:
        return await select_steps(client, namespace, objects, author="ann", now=datetime.now(UTC))
    finally:
        await client.close()


@pytest.mark.parametrize("tool", ["helm", "helm-client-side", "kustomize"])
async def test_a_rendered_application_yields_only_its_changes(cluster, tmp_path, monkeypatch, tool):
    monkeypatch.setenv("PATH", str(cluster.plane.assets.kubectl.parent), prepend=":")
    (source := tmp_path / "templates/app.yaml").parent.mkdir()
    (tmp_path / "Chart.yaml").write_text("{apiVersion: v2, name: db, version: 1.0.0}")
    (tmp_path / "kustomization.yaml").write_text("resources: [templates/app.yaml]")
    text = APP.replace("NAMESPACE", tool) + HOOK * (tool != "kustomize")
    source.write_text(text)
    assert cluster.kubectl("create", "namespace", tool).returncode == 0
    if tool == "kustomize":
        assert (applied := cluster.kubectl("apply", "-n", tool, "-k", str(tmp_path))).returncode == 0, applied.stderr
    else:
        options = (f"--kubeconfig={cluster.plane.kubeconfig}", f"--server-side={str(tool == 'helm').lower()}")
        helm("install", "db", str(tmp_path), "-n", tool, *options)

    async def compare(text):
        source.write_text(text)
        if tool == "kustomize":
            return await select(cluster, tool, read_manifests([], tmp_path, recursive=False))
        (rendered := tmp_path / "rendered").write_text(helm("template", "db", str(tmp_path), "-n", tool))
        return await select(cluster, tool, read_manifests([rendered], None, recursive=False))

    same = await compare(text)
    assert (same.steps, [refusal.reason for refusal in same.refusals]) == ([], ["NothingToChange"])
    hooks = ["Helm hooks and tests are not run or applied: Pod/check"] * (tool != "kustomize")
    assert same.notes == ["unchanged objects skipped: 8", *hooks]
    changed = await compare(text.replace("db:1", "db:2").replace("slow", "fast"))
    assert ([step.target for step in changed.steps], changed.refusals) == (["ConfigMap/db", "StatefulSet/db"], [])
    live = cluster.plane.request("GET", kinds.STATEFUL_SET.path(tool, "db"))
    step = patch(changed.steps[1].to_step().patch, live, "manifest")
    assert [operation.path for operation in step.operations] == [f"{patches.WEB}/image"]
    removed = await compare(text.replace("{name: EXTRA, value: a}, ", ""))
    assert removed.steps if tool == "kustomize" else "env[EXTRA]" in removed.notes[-1]


async def test_the_operators_own_manifests_are_unchanged(cluster):
    objects = read_manifests([ROOT / "crds"], None, recursive=True)
    selection = await select(cluster, "shop", objects)
    assert selection.notes == [f"unchanged objects skipped: {len(objects)}"], selection.refusals


@pytest.fixture
def mutations(cluster, tmp_path):
    """The JSON Patch that a webhook on loopback applies to each update of a Deployment."""
    operations = []

    class Webhook(BaseHTTPRequestHandler):
        def do_POST(self):
            review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
            encoded = base64.b64encode(json.dumps(operations).encode()).decode()
            response = {
                "uid": review.pop("request")["uid"],
                "allowed": True,
                "patchType": "JSONPatch",
                "patch": encoded,
            }
            self.send_response(200)
            self.end_headers()
            self.wfile.write(json.dumps(review | {"response": response}).encode())

    authority, tls = Authority(tmp_path), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    pair = authority.issue("webhook", "webhook", alternative_names=["IP:127.0.0.1"])
    tls.load_cert_chain(pair.certificate, pair.key)
    with HTTPServer(("127.0.0.1", 0), Webhook) as server:
        server.socket = tls.wrap_socket(server.socket, server_side=True)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        bundle = base64.b64encode(authority.pair.certificate.read_bytes()).decode()
        webhook = {
            "name": "stamp.example.test",
            "admissionReviewVersions": ["v1"],
            "sideEffects": "None",
            "clientConfig": {"url": f"https://127.0.0.1:{server.server_port}", "caBundle": bundle},
            "rules": [
                {"apiGroups": ["*"], "apiVersions": ["*"], "operations": ["UPDATE"], "resources": ["deployments"]}
            ],
        }
        kind = kinds.MUTATING_WEBHOOK
        cluster.plane.request("POST", kind.path(), kind.body(metadata={"name": "stamp"}, webhooks=[webhook]))
        yield operations
        cluster.plane.request("DELETE", kind.path(None, "stamp"))
        server.shutdown()


async def test_admission_accepts_a_webhooks_metadata_but_not_a_patchs(cluster, executor, mutations):
    live, path = create_target(cluster, kinds.DEPLOYMENT)
    wait("no revision", lambda: "annotations" in cluster.plane.request("GET", path)["metadata"])
    mutations += [
        {"op": "add", "path": "/metadata/annotations/autopilot.gke.io~1resource-adjustment", "value": "{}"},
        {"op": "add", "path": "/metadata/labels", "value": {"team": "a"}},
    ]
    merge = patches.CONTENT_TYPES["merge"]
    wait("no webhook", lambda: "labels" in cluster.plane.request("PATCH", f"{path}?dryRun=All", {}, merge)["metadata"])
    build = partial(build_apply_request, patch(patches.web("image: 'web:2'"), live))
    assert (await send_fresh(cluster, executor, path, build, dry_run=True))["metadata"]["labels"] == {"team": "a"}

    strict, account = f"{path}?dryRun=All&fieldValidation=Strict", cluster.service_account("executor")
    for query in ("", "&fieldManager=executor"):
        for extra in ({}, {"managedFields": [{}]}):
            body = {"metadata": {"annotations": {"own": "a"}, **extra}}
            assert "only the allowed fields" in explain_denial(account, "PATCH", strict + query, body)
    mutations.pop()
    assert "only the allowed fields" in explain_denial(account, "PATCH", strict, {"metadata": {"labels": {"a": "b"}}})

    mutations.append({"op": "add", "path": "/spec/template/spec/hostPID", "value": True})
    with pytest.raises(Invalid, match=r"mutating webhook .* spec\.template\.spec\.hostPID"):
        await send_fresh(cluster, executor, path, build, dry_run=True)
