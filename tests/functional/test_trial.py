"""The trial's prerequisites, downloads, and isolation from the user's clusters."""

import hashlib
import io
import os
import platform
import re
import shutil
import tarfile
from collections.abc import AsyncIterator, Iterator
from contextlib import nullcontext
from dataclasses import replace
from pathlib import Path
from typing import cast
from unittest import mock

import pytest
from aiohttp import web
from aiohttp.test_utils import TestServer

from charts.helm import CHART
from e2e.cluster.parts import processes
from e2e.harness import beside
from e2e.harness.api import Api, Json
from e2e.harness.waiting import Failure, Teller
from e2e.kind import local_node
from e2e.trial import images, installation, kind, tools
from e2e.trial.workspace import Workspace

ENOUGH_MEMORY = f"echo {8 * 2**30}"


@pytest.fixture(autouse=True)
def isolate(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Iterator[None]:
    """Leave only the test's own scripts on PATH."""
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(processes, "PID_FOLDER", tmp_path / "pids")
    with mock.patch.dict(os.environ, {"PATH": str(tmp_path), "XDG_CACHE_HOME": str(tmp_path / "cache")}, clear=True):
        yield


def install(**scripts: str) -> None:
    for name, script in scripts.items():
        Path(name).write_text(f'#!/bin/sh\necho "$KIND_EXPERIMENTAL_PROVIDER: {name} $*" >> calls\n{script}\n')
        Path(name).chmod(0o755)


def read_text(path: Path | str) -> str:
    return Path(path).read_text()


@pytest.fixture
async def helm() -> AsyncIterator[tools.Tool]:
    """A Helm release on a loopback server."""
    target, content = tools.detect_platform(), io.BytesIO()
    with tarfile.open(fileobj=content, mode="w:gz") as archive:
        member = tarfile.TarInfo(f"{target}/helm")
        member.size = len(b"pinned")
        archive.addfile(member, io.BytesIO(b"pinned"))

    async def respond(_request: web.Request) -> web.Response:
        return web.Response(body=content.getvalue())

    app = web.Application()
    app.router.add_get(f"/helm-{tools.HELM.version}-{target}.tar.gz", respond)
    async with TestServer(app) as server:
        url = f"{server.make_url('/')}{tools.HELM.url.rpartition('/')[2]}"
        yield replace(tools.HELM, url=url, sha256={target: hashlib.sha256(content.getvalue()).hexdigest()})


@pytest.mark.parametrize(("version", "downloaded"), [("v3.14.0", True), ("v4.2.1+gd591a19", True), ("v4.2.10", False)])
async def test_only_an_incompatible_tool_is_replaced(
    helm: tools.Tool, tmp_path: Path, version: str, downloaded: bool
) -> None:
    install(helm=f"echo {version}")
    os.environ["PATH"] = f"{tmp_path / 'bin'}:{tmp_path}"
    for _ in range(2):  # The second run finds the first one's link on PATH.
        await tools.provide(helm, tmp_path / "bin", Teller())
        assert (read_text("bin/helm") == "pinned") is downloaded
        assert os.access("bin/helm", os.X_OK)


async def test_a_corrupt_or_failed_download_installs_nothing(helm: tools.Tool, tmp_path: Path) -> None:
    with pytest.raises(Failure, match="SHA-256"):
        await tools.provide(replace(helm, sha256=tools.HELM.sha256), tmp_path / "bin", Teller())
    with pytest.raises(Failure, match=r"404.*put helm v0 on PATH"):
        await tools.provide(replace(helm, version="v0"), tmp_path / "bin", Teller())
    assert not os.access("cache", os.F_OK)
    assert not os.access("bin", os.F_OK)


@pytest.mark.parametrize("system", ["Linux", "Darwin", "FreeBSD"])
@pytest.mark.parametrize("machine", ["x86_64", "aarch64", "arm64", "riscv64"])
def test_a_platform_has_checksums_or_is_rejected(system: str, machine: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(platform, "system", lambda: system)
    monkeypatch.setattr(platform, "machine", lambda: machine)
    if system == "FreeBSD" or machine == "riscv64":
        with pytest.raises(Failure, match="not supported"):
            tools.detect_platform()
    else:
        assert all(len(tool.sha256[tools.detect_platform()]) == 64 for tool in (tools.KIND, tools.KUBECTL, tools.HELM))


@pytest.mark.parametrize(
    ("scripts", "message"),
    [
        ({}, "docker is not installed.\n  podman is not installed"),
        ({"docker": "echo 0; echo no daemon >&2"}, "no daemon.*Start Docker"),
        ({"podman": f"echo {2 * 2**30}"}, "podman has 2.0 GiB"),
        ({"docker": f"case $3 in *Cgroup*) echo 1;; *) {ENOUGH_MEMORY};; esac"}, "docker uses cgroup v1"),
        ({"podman": f"case $3 in *Cgroup*) echo v1;; *) {ENOUGH_MEMORY};; esac"}, "podman uses cgroup v1"),
    ],
)
async def test_an_unusable_engine_is_explained(scripts: dict[str, str], message: str) -> None:
    install(**scripts)
    with pytest.raises(Failure, match=message):
        await kind.find_engine()


@pytest.mark.parametrize(("clusters", "verb"), [("kind", "create"), (kind.NAME, "export")])
async def test_kind_uses_the_working_engine_and_its_own_kubeconfig(tmp_path: Path, clusters: str, verb: str) -> None:
    await (await activate(tmp_path / "earlier")).start()
    install(docker="exit 1")
    os.truncate("calls", 0)
    install(kind=f"echo v0.33.0 {clusters}", kubectl="echo v1.35.0", helm="echo v4.2.0")
    os.environ.update(KUBECONFIG="production", HELM_KUBECONTEXT="production", DOCKER_DEFAULT_PLATFORM="production")
    workspace = Workspace(tmp_path / "try")
    cluster = await workspace.activate(None, Teller())
    assert cluster is not None
    await cluster.start()
    await cluster.supply(images.BUILDS[0])
    await cluster.delete()
    assert "production" not in os.environ.values()
    flags = re.escape(f"--name={kind.NAME} --kubeconfig={workspace.kubeconfig}")
    assert re.findall(rf"podman: kind (\w+) \w+ {flags}", read_text("calls")) == [verb, "delete"]
    assert "podman: kind load image-archive" in read_text("calls")
    with pytest.raises(Failure, match="a trial on kind exists"):
        await workspace.activate(tmp_path / "calls", Teller())


async def activate(folder: Path, *, clusters: str = "", podman: str = "") -> kind.Kind:
    """Return the trial's cluster on a Podman whose ``exec`` reads and writes the file ``record``."""
    node = 'case "$*" in *" cat "*) /bin/cat record; exit;; *" tee "*) /bin/cat > record;; esac'
    install(podman=f"{podman}\n{node}\n{ENOUGH_MEMORY}")
    install(kind=f"echo v0.33.0 {clusters}", kubectl="echo v1.35.0", helm="echo v4.2.0")
    cluster = await Workspace(folder / "try").activate(None, Teller())
    assert cluster is not None
    os.truncate("calls", 0)
    return cluster


def list_lifecycle_calls() -> list[str]:
    return re.findall(r"(?:kind|podman) (create|delete|export|start|stop) ", read_text("calls"))


@pytest.mark.parametrize(
    ("image", "accepted"),
    [
        ("kindest/node:v1.34.3", True),
        ("localhost:5000/node:v1.34.0-custom@sha256:0a", True),
        ("mirror.example/v1.36/node:latest", True),
        ("kindest/node:v1.35.0", False),
        ("kindest/node:v1.100.1@sha256:0a", False),
    ],
)
async def test_cgroup_v1_is_refused_only_for_a_node_that_needs_v2(tmp_path: Path, image: str, accepted: bool) -> None:
    os.environ["TRY_NODE_IMAGE"] = image
    with nullcontext() if accepted else pytest.raises(Failure, match=r"cgroup v1.*TRY_NODE_IMAGE"):
        await (await activate(tmp_path, podman="case $3 in *Cgroup*) echo v1; exit;; esac")).start()
        assert f"--image={image}" in read_text("calls")


async def test_a_complete_node_is_reused(tmp_path: Path) -> None:
    await (await activate(tmp_path)).start()
    await (await activate(tmp_path, clusters=kind.NAME)).start()
    assert list_lifecycle_calls() == ["start", "export"]


@pytest.mark.parametrize("defect", ["interrupted", "cannot start", "other image", "other checkout"])
async def test_an_unusable_node_is_replaced(tmp_path: Path, monkeypatch: pytest.MonkeyPatch, defect: str) -> None:
    cluster = await activate(tmp_path)
    if defect == "interrupted":
        install(kind='[ "$1" != create ]')
    with pytest.raises(Failure, match="kind create") if defect == "interrupted" else nullcontext():
        await cluster.start()
    if defect == "other image":
        os.environ["TRY_NODE_IMAGE"] = "kindest/node:v1.34.3"
    if defect == "other checkout":
        monkeypatch.setattr(kind, "AUDIT_LOG", "elsewhere" / kind.AUDIT_LOG)
    podman = 'case "$*" in start*|*" cat "*) exit 125;; esac' if defect == "cannot start" else ""
    await (await activate(tmp_path, clusters=kind.NAME, podman=podman)).start()
    assert list_lifecycle_calls()[-2:] == ["delete", "create"]


async def test_a_restart_creates_the_audit_log_before_the_node_mounts_it(tmp_path: Path) -> None:
    await (await activate(tmp_path)).start()
    shutil.rmtree("out")
    mount = f'[ "$1" != start ] || [ -f {kind.AUDIT_LOG} ] || exit 125'
    await (await activate(tmp_path, clusters=kind.NAME, podman=mount)).start()
    assert list_lifecycle_calls() == ["stop", "start", "export"]


@pytest.mark.parametrize("has_trial", [False, True])
async def test_podman_is_never_run_beside_the_local_cluster(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, has_trial: bool
) -> None:
    await activate(tmp_path)
    monkeypatch.setattr(processes, "names", lambda: ["containerd"])
    monkeypatch.setattr(processes, "pid_of", lambda _name: 1)
    with pytest.raises(Failure, match="make cluster-down"):
        await Workspace(tmp_path / ("try" if has_trial else "new")).activate(None, Teller())
    assert read_text("calls") == ""


async def test_a_new_shell_keeps_the_local_node_and_its_podman_settings(tmp_path: Path) -> None:
    with mock.patch.dict(os.environ, TRY_NODE_IMAGE="local"):
        await activate(tmp_path)
    install(docker=ENOUGH_MEMORY)
    cluster = await activate(tmp_path, podman='echo "$CONTAINERS_CONF" > settings')
    await cluster.start()
    await cluster.supply(images.BUILDS[0])
    assert f"--image={local_node.compute_name()}" in read_text("calls")
    assert "--pull-never" in read_text("calls")
    assert read_text("settings") == f"{local_node.find_folder()}/containers.conf\n"


@pytest.mark.parametrize(("first", "second"), [("local", "kindest/node:v1.34.3"), ("", "local")])
async def test_a_trial_is_removed_before_its_podman_settings_change(tmp_path: Path, first: str, second: str) -> None:
    with mock.patch.dict(os.environ, TRY_NODE_IMAGE=first):
        await activate(tmp_path)
    os.environ["TRY_NODE_IMAGE"] = second
    with pytest.raises(Failure, match="make try-down"):
        await activate(tmp_path)


class Cluster:
    def __init__(self, objects: dict[str, Json]) -> None:
        self.objects = objects

    async def find(self, path: str) -> Json | None:
        return self.objects.get(path)

    async def delete(self, path: str) -> None:
        self.objects.pop(path, None)


@pytest.mark.parametrize(
    "foreign",
    [
        "/api/v1/namespaces/shop",
        "/api/v1/namespaces/incident-commander",
        "/apis/rbac.authorization.k8s.io/v1/clusterroles/kube-state-metrics",
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/incidents.incidentcommander.io",
    ],
)
async def test_foreign_objects_are_neither_adopted_nor_removed(foreign: str) -> None:
    ours = {"metadata": {"labels": {installation.LABEL: "true"}}}
    cluster = Cluster({foreign: {"metadata": {}}, "/api/v1/namespaces/monitoring": ours})
    with pytest.raises(Failure, match=foreign.rpartition("/")[2]):
        await installation.require_no_conflicts(cast(Api, cluster))
    await installation.uninstall(cast(Api, cluster), Teller())
    assert list(cluster.objects) == [foreign]


def test_grafana_mounts_every_dashboard_and_existing_configuration() -> None:
    pod = installation.read_manifest("grafana")[-1]["spec"]["template"]["spec"]
    mounted = {source["configMap"]["name"] for source in pod["volumes"][-1]["projected"]["sources"]}
    assert mounted == {f"incident-commander-dashboard-{file.stem}" for file in CHART.glob("dashboards/*.json")}
    files = {mount["subPath"] for mount in pod["containers"][0]["volumeMounts"] if "subPath" in mount}
    assert files == {name for name in installation.read_config() if name.startswith("grafana")}


def test_an_external_clusters_exporter_covers_the_alert_rules() -> None:
    kinds = re.findall(r"\bkube_([a-z]+)_", installation.read_config()["workloads.rules.yml"])
    assert {f"{name}s" for name in kinds} <= set(beside._RESOURCES.split(","))
