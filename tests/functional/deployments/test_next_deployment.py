"""After any write and its undo, the next deployment succeeds and gives the same object as an untouched twin.

Each seed deploys one release with many objects. DEPLOYMENT_SEEDS=N runs N seeds for each tool.
"""

import asyncio
import json
import os
import random
import re
from collections.abc import AsyncIterator, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from pathlib import Path

import pytest
from typer.testing import CliRunner

from incident_commander._adapters.kubernetes.cluster import KubernetesCluster
from incident_commander._cli.apps import full_app
from incident_commander._cli.revert import work
from incident_commander._cli.work.session import Session
from incident_commander._core.ports import Object, Version
from incident_commander._facts.changes.edited import ObjectChange
from incident_commander._facts.kube.authors import last_edit
from incident_commander._facts.kube.content import compute_digest, get_content
from incident_commander._facts.workloads.situation import Situation
from incident_commander._fixes.actions.action import Bounds
from incident_commander._fixes.actions.catalogue import CATALOGUE
from incident_commander._fixes.actions.deployers.leftovers import describe_step_leftovers
from incident_commander._fixes.actions.patch.apply import normalize
from incident_commander._fixes.actions.restore.span import Span
from incident_commander._fixes.actions.send import send
from incident_commander._fixes.actions.write import build_apply_request
from incident_commander._processes.executor.undo import _undo_step
from incident_commander._processes.executor.write import already_written, write
from incident_commander.api import kinds
from incident_commander.api.incident import StepOutcome
from incident_commander.api.kinds import Kind
from incident_commander.api.names import ANNOTATION_MADE_BY, FIELD_MANAGER_EXECUTOR
from incident_commander.api.plan import ActionName, Step
from tests.controlplane import Assets, ControlPlane
from tests.functional.actions.test_patches_are_accepted import _record
from tests.functional.deployments.tools import TOOLS, Deployer
from tests.functional.deployments.variants import VARIANTS, Variant

pytestmark = pytest.mark.apiserver
SEEDS = range(int(os.environ.get("DEPLOYMENT_SEEDS", "2")))
KINDS = (kinds.DEPLOYMENT, kinds.SERVICE, kinds.CONFIG_MAP)
NOW = datetime.now(UTC)


@dataclass
class Case:
    """An object that is deployed as ``earlier`` and ``current``, written, and then deployed as ``following``."""

    name: str
    earlier: Variant
    current: Variant
    following: Variant
    change: str
    """The reverted change: an edit, a deletion or a creation. A patch or an interrupted patch sets ``earlier``."""
    by_command: bool
    is_undone: bool
    versions: list[Version] = field(default_factory=list)

    @property
    def kind(self) -> Kind:
        return next(kind for kind in KINDS if kind.kind == self.current("", 0)["kind"])


def generate_cases(rng: random.Random) -> Iterator[Case]:
    """Yield a proposed patch and a revert for each setting."""
    for setting, variants in VARIANTS.items():
        for change in (rng.choice(["patch", "interrupted"]), rng.choice(["edit", "edit", "deletion", "creation"])):
            earlier, current, _ = rng.sample(variants, 3)
            # The executor neither re-creates workloads nor reverts a creation without both journals' whole content.
            is_manual = change == "creation" or (change == "deletion" and current("", 0)["kind"] == "Deployment")
            by_command = is_manual or (change in ("edit", "deletion") and rng.random() < 0.5)
            following, is_undone = rng.choice([current, *variants]), rng.random() < 0.3
            name = f"{setting}-{change}-{'command' if by_command else 'executor'}{'-undone' * is_undone}"
            yield Case(name, earlier, current, following, change, by_command, is_undone)


@dataclass
class Site:
    """The namespace that is written to. It also acts as a fake change journal."""

    cluster: KubernetesCluster
    deployer: Deployer
    cases: dict[str, Case]

    async def versions(self, kind: Kind, namespace: str | None, name: str) -> Sequence[Version]:
        return self.cases[name].versions

    async def read(self, namespace: str = "") -> dict[str, Object]:
        lists = [(kind, await self.cluster.list(kind, namespace or self.deployer.namespace)) for kind in KINDS]
        return {obj["metadata"]["name"]: kind.body(**obj) for kind, objects in lists for obj in objects}

    async def record(self) -> dict[str, Object]:
        objects = await self.read()
        for name, case in self.cases.items():
            obj, edit = objects[name], last_edit(objects[name])
            content, meta = get_content(case.kind, obj), obj["metadata"]
            identity = (case.kind, meta["namespace"], name, meta["uid"], NOW, edit.author if edit else "")
            case.versions.insert(0, Version(*identity, content, compute_digest(content)))
        return objects

    async def prepare(self, case: Case) -> None:
        if case.change == "creation":
            case.versions = [replace(case.versions[0], created=True)]
        elif case.change == "deletion":
            await self.cluster.delete(case.kind, self.deployer.namespace, case.name)
            case.versions.insert(0, replace(case.versions[0], by="", content=None, digest=""))

    async def execute(self, case: Case, live: Object) -> str:
        """Write as the executor, and return what its preview and verdict report about the next deployment."""
        related = {kind.resource: [] for kind in (kinds.HORIZONTAL_POD_AUTOSCALER, kinds.POD)}
        situation = Situation(live, related, versions=case.versions, is_deleted=case.change == "deletion")
        if case.change in ("edit", "deletion"):
            action, parameters = ActionName.REVERT_CHANGE, {"versions": str(Span.between(*case.versions[1::-1]))}
        else:
            manifest = {**live, **case.versions[1].content, "metadata": live["metadata"]}
            action, parameters = ActionName.PATCH_OBJECT, {"patch": json.dumps(manifest), "type": "manifest"}
        bounds = Bounds(min_healthy_percent=0)
        step: Step = CATALOGUE[action].plan(situation, parameters, bounds=bounds, issued_at=NOW, step_name="it")
        if case.change == "interrupted":
            request = build_apply_request(step, live)
            await send(self.cluster, request, dry_run=False, field_manager=FIELD_MANAGER_EXECUTOR)
            assert await already_written(self.cluster, step)
        else:
            current = {} if situation.is_deleted else live
            assert not (await write(self.cluster, step, current, dry_run=False, history=self)).warning
        if not case.is_undone:
            return describe_step_leftovers(step, situation)
        outcome, _, message, _ = await _undo_step(self.cluster, _record(step), False, self)
        assert outcome is StepOutcome.UNDONE, message
        return ""

    async def clean_up(self, commands: Sequence[str], before: dict[str, Object]) -> None:
        """Run the commands. Instead of an editor, restore the earlier values as a user would."""
        edits = [command for command in commands if command.startswith("kubectl edit")]
        self.deployer.run("sh", "-e", stdin="\n".join(command for command in commands if command not in edits))
        live = await self.read()
        for name in (command.split()[2].partition("/")[2] for command in edits):
            restored = before[name] | {"metadata": live[name]["metadata"]}
            self.deployer.run("kubectl", "replace", "-f", "-", stdin=json.dumps(restored))

    async def revert(self, *arguments: str) -> str:
        """Run the command, and return its warnings."""
        common = ["-n", self.deployer.namespace, "--kubeconfig", str(self.deployer.plane.kubeconfig), "--yes"]
        command = ["revert", *arguments, *common, "--timeout", "0s"]
        done = await asyncio.to_thread(CliRunner().invoke, full_app(), command, obj=Session(), catch_exceptions=False)
        assert "The revert stays in place." in done.output, done.output
        assert "not returned" not in done.output
        return "\n".join(line for line in done.output.splitlines() if line.startswith("Warning: "))


@pytest.fixture(scope="module")
def plane(control_plane_assets: Assets) -> Iterator[ControlPlane]:
    with ControlPlane(control_plane_assets, controller_manager=False) as plane:
        yield plane


@pytest.fixture
async def cluster(plane: ControlPlane) -> AsyncIterator[KubernetesCluster]:
    cluster = await KubernetesCluster.connect(str(plane.kubeconfig))
    yield cluster
    await cluster.close()


def create_deployer(tool: str, plane: ControlPlane, folder: Path) -> Deployer:
    namespace = plane.request("POST", "/api/v1/namespaces", {"metadata": {"generateName": "test-"}})
    return Deployer(tool, plane, namespace["metadata"]["name"], folder)


def select_comparable(obj: Object) -> Object:
    content = normalize(obj)
    for key in (ANNOTATION_MADE_BY, "meta.helm.sh/release-namespace"):
        content["metadata"].get("annotations", {}).pop(key, None)
    content["metadata"].setdefault("annotations", {})
    for key in ("clusterIP", "clusterIPs"):
        content.get("spec", {}).pop(key, None)
    return content


@pytest.mark.parametrize("seed", SEEDS)
@pytest.mark.parametrize("tool", TOOLS)
async def test_the_next_deployment_equals_an_untouched_twin(
    tool: str,
    seed: int,
    plane: ControlPlane,
    cluster: KubernetesCluster,
    tmp_path: Path,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    cases = {case.name: case for case in generate_cases(random.Random(f"{tool} {seed}"))}
    deployer, twin = (create_deployer(tool, plane, tmp_path) for _ in range(2))
    site = Site(cluster, deployer, cases)

    async def read_change(_: object, name: str, __: str) -> tuple[ObjectChange, Sequence[Version]]:
        newest, *older = cases[name].versions
        return ObjectChange(newest, next(iter(older), None)), cases[name].versions

    monkeypatch.setattr(work, "read_confirmed_change", read_change)
    monkeypatch.chdir(tmp_path)
    for release in ("earlier", "current"):
        for target in (deployer, twin):
            target.deploy([getattr(case, release)(name, 1) for name, case in cases.items()])
        objects = await site.record()

    for case in cases.values():
        await site.prepare(case)
    notes = [await site.execute(case, objects[name]) for name, case in cases.items() if not case.by_command]
    if names := [name for name, case in cases.items() if case.by_command and case.is_undone]:
        verdict = await site.revert(*names, "--undo-file", "undone.json")
        notes += [line for line in verdict.splitlines() if "`" not in line]  # The undo keeps a re-created workload.
        notes.append(await site.revert("--undo", "undone.json", "--undo-file", "again.json"))
    if names := [name for name, case in cases.items() if case.by_command and not case.is_undone]:
        notes.append(await site.revert(*names, "--undo-file", "kept.json"))

    advice = "\n".join(filter(None, notes))
    advice = re.sub(rf"With Helm {3 if deployer.is_server_side else 4}, [^`]*`[^`]*`", "", advice)
    commands = re.findall(r"`(kubectl [^`]*)`", advice)
    untracked = re.findall(r"of \w+/(\S+) may keep fields that its manifest drops", advice)
    if deployer.is_server_side:
        assert all("f:replicas" in command for command in commands), advice
    assert not untracked or tool == "client-side-apply"
    await site.clean_up(commands, objects)
    if untracked:
        deployer.deploy([cases[name].current(name, 1) for name in untracked])

    for target in (deployer, twin):
        if tool.startswith("helm") and seed % 2:
            target.roll_back()
        else:
            target.deploy([case.following(name, 2) for name, case in cases.items()])
    written, untouched = await site.read(), await site.read(twin.namespace)
    for name in cases:
        assert select_comparable(written[name]) == select_comparable(untouched[name]), (
            [line for line in advice.splitlines() if f"/{name} " in line],
            name,
        )
