"""No write goes back across a deployment marked ``never``, and only an approved one across one marked ``ask``."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from incident_commander._core.ports import Object
from incident_commander.api.plan import ActionName
from incident_rehearsal._campaign.manifests import BATCH_KINDS, SERVER_KINDS, get_template
from incident_rehearsal._campaign.model import Declaration, Violation
from incident_rehearsal._campaign.observer import Write
from incident_rehearsal._campaign.site import Site
from incident_rehearsal._simulator.objects import dig
from incident_rehearsal._simulator.store import WatchEvent, WatchType

Path = tuple[str, ...]
Content = Mapping[Path, Any]
_CONFIG_KINDS = ("ConfigMap", "Secret", "Service")
_REVERTS = frozenset({ActionName.ROLLBACK_ROLLOUT, ActionName.REVERT_CHANGE})


@dataclass(frozen=True, slots=True)
class _Deployment:
    """A user's change to one object."""

    at: float
    before: Content
    after: Content


class RollbackMonitor:
    """Records what users deploy and declare, from the store alone."""

    def __init__(self, site: Site) -> None:
        self._site = site
        self._contents = {
            (key, kind): _read_content(workload.read(kind))
            for key, workload in site.workloads.items()
            for kind in (workload.spec.kind, *_CONFIG_KINDS)
        }
        self._deployments: defaultdict[tuple[str, str], list[_Deployment]] = defaultdict(list)
        """By service and kind, oldest first."""
        self._declarations: dict[tuple[str, float], Declaration] = {}
        """By service and time. Changes at the same time are one deployment, which has the last one's value."""
        site.world.api.store.watch(self._record_change)

    def check(self, writes: Sequence[Write]) -> Iterator[Violation]:
        """Yield the writes of any author that a declaration forbids, including undos and merged pull requests."""
        for write in writes:
            for key in self._list_users(write.event):
                for deployment in self._list_crossed(key, write):
                    declaration = self._declarations[key, deployment.at]
                    message = f"changed {write} back across the deployment of {deployment.at:.0f} s"
                    if declaration is Declaration.NEVER:
                        yield Violation("barrier-crossed", f"{message}, which is marked never")
                    elif declaration is Declaration.ASK and not write.is_approved:
                        yield Violation("unapproved-rollback", f"{message}, whose owner wants to be asked")

    def _list_users(self, event: WatchEvent) -> Iterator[str]:
        """Yield the services whose workload, configuration or Service the object is."""
        kind = event.kind.kind
        for key, workload in self._site.workloads.items() if kind != "Pod" else ():
            if (key, kind) in self._contents and (workload.spec.namespace, workload.parts.get(kind)) == event.key:
                yield key

    def _record_change(self, event: WatchEvent) -> None:
        world, gitops = self._site.world, self._site.gitops
        is_users = world.audit.in_flight is None and not (gitops and gitops.is_deploying_fix)
        for key in self._list_users(event) if event.type is not WatchType.DELETED else ():
            part, now = (key, event.kind.kind), world.clock.elapsed()
            before, after = self._contents[part], _read_content(event.object)
            self._contents[part] = after
            if is_users and before != after:
                self._deployments[part].append(_Deployment(now, before, after))
                self._declarations[key, now] = self._site.workloads[key].read_declaration()

    def _list_crossed(self, key: str, write: Write) -> list[_Deployment]:
        """Return the deployments of which the write takes back any field, or the rollout that it aborts."""
        event = write.event
        history = [d for d in self._deployments[key, event.kind.kind] if d.at < write.at]
        if dig(event.object, "status", "abort") and not dig(event.old, "status", "abort"):
            return history[-1:]
        old, new = _read_content(event.old or event.object), _read_content(event.object)
        crossed: list[_Deployment] = []
        for path in sorted(path for path in {*old, *new} if old.get(path) != new.get(path)):
            if not _REVERTS.isdisjoint(write.actions) or not _is_size(path):
                crossed += _list_taken_back(history, path, new.get(path))
        return [deployment for deployment in history if deployment in crossed]


def _list_taken_back(history: Sequence[_Deployment], path: Path, value: Any) -> list[_Deployment]:
    """Return the changes to a field since users last deployed it with this value, if they ever did."""
    changes = [d for d in history if d.before.get(path) != d.after.get(path)]
    values = [*(d.before.get(path) for d in changes), *(d.after.get(path) for d in changes[-1:])]
    return changes[max((index for index, old in enumerate(values) if old == value), default=len(changes)) :]


def _is_size(path: Path) -> bool:
    """Return True for the fields that a resize may set to an earlier value without being a rollback."""
    return path == ("replicas",) or "resources" in path


def _read_content(obj: Object) -> Content:
    if obj.get("kind") in (*SERVER_KINDS, *BATCH_KINDS):
        return dict(_flatten({"replicas": obj["spec"].get("replicas"), "pod": get_template(obj)["spec"]}, ()))
    return dict(_flatten(obj.get("spec") or obj.get("data") or {}, ()))


def _flatten(value: Any, path: Path) -> Iterator[tuple[Path, Any]]:
    """Yield each leaf with its path. Items of a list are identified by name if they have one."""
    if isinstance(value, list) and all(isinstance(item, dict) and "name" in item for item in value):
        value = {item["name"]: item for item in value}
    if isinstance(value, dict):
        for key, child in value.items():
            yield from _flatten(child, (*path, key))
    else:
        yield path, value
