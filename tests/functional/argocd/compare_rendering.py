"""`make test-gitops-rendering`: the executor renders the same objects as a real Argo CD and Flux."""

import json
import subprocess
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import yaml

from incident_commander._fixes.gitops.manifests import Manifests, Tools
from incident_commander._fixes.gitops.scalars import flatten_object
from incident_commander._fixes.gitops.source import APPLICATION, KUSTOMIZATION, Source
from incident_commander._fixes.gitops.tree import Tree
from incident_commander.api import kinds
from incident_rehearsal._simulator.clock import VirtualClock
from incident_rehearsal._simulator.forge import SimulatedForge
from tests.conda import install_packages
from tests.functional.argocd.server import API, run_argocd
from tests.functional.installed import wait

APPLIED = "kubectl.kubernetes.io/last-applied-configuration"
CONFIG = "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: %s\ndata:\n  value: %s\n"
WEB = """apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
"""
DUMP = "{{ list .Values .Release.Namespace .Capabilities.KubeVersion.Version | toJson | quote }}"
FILES = {
    "chart/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n",
    "chart/values.yaml": "last: default\nremoved: 1\n",
    "chart/templates/values.yaml": CONFIG % ("{{ .Release.Name }}", DUMP),
    "chart/.argocd-source-override-file.yaml": "helm: {parameters: [{name: last, value: file}]}",
    **{f"envs/{name}.yaml": f"last: {name}\n{name}: 1\n" for name in ("a", "z", "old/b")},
    "base/kustomization.yaml": "resources: [web.yaml]",
    "base/web.yaml": WEB,
    "overlay/kustomization.yaml": "resources: [../base]\nimages: [{name: web, newName: mirror/web, newTag: '2'}]",
    "extra/kustomization.yaml": "kind: Component\nconfigMapGenerator: [{name: extra, literals: [a=b]}]",
    "plain/a.yaml": CONFIG % ("a", "x-${SET}-${UNSET}-${OTHER:=default}-$${ESCAPED}"),
    "plain/b.json": json.dumps(yaml.safe_load(CONFIG % ("b", "b"))),
    "plain/nested/c.yml": CONFIG % ("c", "c"),
    "plain/skipped.yaml": "# +argocd:skip-file-rendering\n" + CONFIG % ("skipped", "d"),
}
COMPONENTS = "components: [../extra, ../gone], ignoreMissingComponents: true"
PATCHES = "patches: [{target: {kind: Deployment}, patch: '- {op: add, path: /spec/replicas, value: 3}'}]"
ARGO = {
    "directory": "path: plain",
    "include": "path: plain, directory: {recurse: true, include: '*.{yml,json}', exclude: '{b.*,x}'}",
    "values": "path: chart, helm: {valueFiles: [/envs/z.yaml, ../envs/a.yaml, x.yaml], ignoreMissingValueFiles: true}",
    "glob": "path: chart, helm: {valueFiles: [/envs/z.yaml, /envs/*.yaml]}",
    "recursive-glob": "path: chart, helm: {valueFiles: [/envs/**/*.yaml]}",
    "repeated": "path: chart, helm: {valueFiles: [/envs/a.yaml, /envs/z.yaml, /envs/a.yaml]}",
    "inline": "path: chart, helm: {values: 'a: 1', valuesObject: {b: 2}, releaseName: other, kubeVersion: 1.30.1}",
    "parameters": "path: chart, helm: {values: 'removed: null', parameters: [{name: a, value: '$ARGOCD_APP_NAME,b'}]}",
    "override-file": "path: chart, helm: {parameters: [{name: a, value: b}]}",
    "tag": "path: overlay, kustomize: {images: ['web:3']}",
    "registry": "path: overlay, kustomize: {images: [web=other/web]}",
    "kept-tag": "path: overlay, kustomize: {images: ['web=other/web:*'], replicas: [{name: web, count: 2}]}",
    "labels": "path: overlay, kustomize: {commonLabels: {a: $ARGOCD_APP_NAME}, labelWithoutSelector: true}",
    "components": f"path: overlay, kustomize: {{{COMPONENTS}, {PATCHES}, namePrefix: a-, commonLabels: {{a: b}}}}",
}
FLUX = {
    "directory": "path: plain, targetNamespace: shop",
    "variables": "path: plain, postBuild: {substitute: {SET: a}}",
    "tag": "path: overlay, images: [{name: web, newTag: '3'}]",
    "registry": "path: overlay, images: [{name: web, newName: other/web}]",
    "metadata": "path: overlay, commonMetadata: {labels: {a: b}, annotations: {c: d}}",
    "components": f"path: overlay, {COMPONENTS}, {PATCHES}, namePrefix: a-",
}


@pytest.fixture(scope="module")
def repository(tmp_path_factory):
    folder = tmp_path_factory.mktemp("repository")
    for path, text in FILES.items():
        (folder / path).parent.mkdir(parents=True, exist_ok=True)
        (folder / path).write_text(text)
    for command in ("init", "add .", "-c user.name=Test -c user.email=test@example.com commit -m Add"):
        subprocess.run(["git", *command.split()], cwd=folder, check=True, capture_output=True)
    return folder


@pytest.fixture(scope="module")
def argocd(control_plane, repository, tmp_path_factory):
    """Yield a control plane in which Argo CD syncs each case to a namespace of the same name."""
    with run_argocd(control_plane, tmp_path_factory.mktemp("argocd"), resync_seconds=600):
        for name, source in ARGO.items():
            spec = {
                "project": "default",
                "source": yaml.safe_load(f"{{{source}}}") | {"repoURL": repository.as_uri()},
                "destination": {"server": "https://kubernetes.default.svc", "namespace": name},
                "syncPolicy": {"automated": {}},
            }
            control_plane.request("POST", "/api/v1/namespaces", kinds.NAMESPACE.body(metadata={"name": name}))
            control_plane.request("POST", f"{API}/applications", APPLICATION.body(metadata={"name": name}, spec=spec))
        yield control_plane


async def render(tools, reconciler):
    forge = SimulatedForge(VirtualClock(), "https://git.example.com/acme/deploy")
    revision, spec = forge.push(FILES, "Add"), reconciler["spec"].get("source", reconciler["spec"])
    source = Source(reconciler, spec.get("repoURL", ""), "", spec["path"], revision, revision)
    return (await Manifests(tools, source, "shop").open(await Tree(forge).checkout(revision))).objects.values()


def list_fields(objects, *ignored):
    return {
        (obj["kind"], obj["metadata"]["name"], *keys): value
        for obj in objects
        for keys, value in flatten_object(obj).items()
        if not str(keys[-1]).startswith(ignored)
    }


@pytest.mark.parametrize("name", ARGO)
async def test_argo_cd(argocd, renderer, name):
    def is_synced():
        status = argocd.request("GET", f"{API}/applications/{name}").get("status", {})
        assert not status.get("conditions")
        return status.get("operationState", {}).get("phase") == "Succeeded"

    wait(f"Application {name} has not synced", is_synced, 240)
    applied = [
        json.loads(obj["metadata"]["annotations"][APPLIED])
        for path in (f"/api/v1/namespaces/{name}/configmaps", f"/apis/apps/v1/namespaces/{name}/deployments")
        for obj in argocd.request("GET", path)["items"]
        if obj["metadata"]["name"] != "kube-root-ca.crt"
    ]
    cluster = SimpleNamespace(get_version=AsyncMock(return_value=argocd.request("GET", "/version")["gitVersion"]))
    rendered = await render(Tools(renderer, cluster), argocd.request("GET", f"{API}/applications/{name}"))
    assert list_fields(rendered) == list_fields(applied, "argocd.argoproj.io/", "namespace") != {}


@pytest.mark.parametrize("name", FLUX)
async def test_flux(repository, renderer, tmp_path, name):
    def run(*arguments):
        flux = install_packages("flux==2.8.8") / "bin/flux"
        output = subprocess.check_output([flux, *arguments], cwd=repository, env={"HOME": str(tmp_path)})
        return list(filter(None, yaml.load_all(output, yaml.CSafeLoader)))

    spec = yaml.safe_load(f"{{{FLUX[name]}}}")
    kustomization = KUSTOMIZATION.body(metadata={"name": name, "namespace": "flux-system"}, spec=spec)
    (file := tmp_path / "flux.yaml").write_text(yaml.safe_dump(kustomization))
    built = run("build", "kustomization", name, "--dry-run", f"--path={spec['path']}", f"--kustomization-file={file}")
    controller = yaml.safe_load(WEB.replace("web:1", "kustomize-controller:v1.8.0"))  # The series of Flux 2.8.
    rendered = await render(Tools(renderer, SimpleNamespace(get=AsyncMock(return_value=controller))), kustomization)
    assert list_fields(rendered) == list_fields(built, KUSTOMIZATION.group) != {}
