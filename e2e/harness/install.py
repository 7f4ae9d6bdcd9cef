"""Installs the CRDs, RBAC, admission policies and Runbooks, and six Agents with new keys."""

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import yaml

from charts.helm import template
from e2e.harness.api import INCIDENTS, Api, Json, path_of
from e2e.harness.cluster import MARK
from e2e.harness.commands import run
from e2e.harness.manifests import ROOT, in_order, read, read_folder
from e2e.harness.waiting import NotYet, Teller, wait_for
from incident_commander._core.consensus.keys import SigningKey
from incident_commander.api.disabled_actions import DISABLED_ACTIONS
from incident_commander.api.names import API_VERSION, ROLES

ALL_ACTIONS = ",".join(f"actions.{action}=true" for action in sorted(DISABLED_ACTIONS))
"""The chart setting that ``deploy/all-actions.yaml`` is rendered with."""
_KEY_VALIDITY = timedelta(hours=6)


@dataclass(frozen=True)
class Installation:
    """Where the agents' private keys are, by role."""

    keys: dict[str, Path]


async def install(api: Api, folder: Path, say: Teller) -> Installation:
    """Apply everything, with permissions for all actions; safe to repeat. Private keys are written below ``folder``."""
    crds = read_folder(ROOT / "crds")
    await api.apply(crds)
    for crd in crds:
        await wait_until_established(api, crd["metadata"]["name"], say)
    await api.apply(await read_deployment())
    await api.apply(read(ROOT / "deploy" / "all-actions.yaml"))
    await api.apply(read_folder(ROOT / "runbooks"))
    keys = {role: SigningKey.generate() for role in ROLES}
    await _delete_agents(api)
    await api.apply([_agent(role, key) for role, key in keys.items()])
    return Installation({role: _store(folder, role, key) for role, key in keys.items()})


async def uninstall(api: Api, say: Teller) -> None:
    """Remove the installation. CRDs go last, which also deletes the Incidents."""
    say("removing the installation")
    documents = [*await read_deployment(), *read_folder(ROOT / "runbooks"), *read_folder(ROOT / "crds")]
    for document in documents:
        await api.delete(path_of(document))


def render_opt_ins(*settings: str, values: Sequence[Path] = ()) -> list[Json]:
    """Render the admission policies and RBAC objects that the chart settings and values files add or change."""
    folders = ("--show-only=templates/admission/*", "--show-only=templates/rbac/*")
    default, changed = (
        [text.strip() for text in f"\n{template(*folders, *options)}".split("\n---\n")]
        for options in ([], [*(f"--values={file}" for file in values), *(f"--set={setting}" for setting in settings)])
    )
    return list(filter(None, (yaml.safe_load(text) for text in changed if text not in default)))


async def read_deployment() -> list[Json]:
    """Render deploy/kustomization.yaml, keeping the suite's label on the namespace."""
    text = (await run("kubectl", "kustomize", str(ROOT / "deploy"))).out
    documents = in_order([document for document in yaml.safe_load_all(text) if document])
    for document in documents:
        if document["kind"] == "Namespace":
            document["metadata"].setdefault("labels", {}).update(MARK)
    return documents


async def wait_until_established(api: Api, name: str, say: Teller) -> None:
    """Poll the CRD. ``kubectl wait --for=condition`` fails while a new CRD's conditions are still null."""

    async def ask() -> None:
        crd = await api.get(f"/apis/apiextensions.k8s.io/v1/customresourcedefinitions/{name}")
        conditions = {c["type"]: c for c in crd.get("status", {}).get("conditions") or []}
        if conditions.get("Established", {}).get("status") != "True":
            raise NotYet(conditions.get("NamesAccepted", {}).get("message", "not established"))

    await wait_for(f"CRD {name}", ask, seconds=90, say=say, every=0.3)


async def _delete_agents(api: Api) -> None:
    """Delete an earlier run's Agents to clear their quarantines."""
    for role in ROLES:
        await api.delete(f"{INCIDENTS}/agents/{role}")


def _agent(role: str, key: SigningKey) -> Json:
    now = datetime.now(UTC)
    public = key.public_key(now - timedelta(minutes=1), now + _KEY_VALIDITY)
    return {
        "apiVersion": API_VERSION,
        "kind": "Agent",
        "metadata": {"name": role},
        "spec": {"role": role, "serviceAccount": f"agent-{role}", "publicKeys": [public.to_json()]},
    }


def _store(folder: Path, role: str, key: SigningKey) -> Path:
    path = folder / f"{role}.pem"
    path.touch(mode=0o600)
    path.write_bytes(key.to_pem())
    return path
