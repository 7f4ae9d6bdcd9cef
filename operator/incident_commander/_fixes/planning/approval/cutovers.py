"""Find an edit that sent traffic to another instance of the same application, as in a blue-green cutover. Pure."""

import re
from collections.abc import Iterator

from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.image_tags import split_image
from incident_commander._facts.kube.owners import list_pods
from incident_commander._facts.kube.ownership import Objects
from incident_commander._fixes.planning.approval.harmful_changes import iter_reverted_settings
from incident_commander._fixes.planning.approval.writes import Write
from incident_commander.api import kinds

_NAME = re.compile(r"[a-z0-9][a-z0-9-]*")


def explain_cutover(write: Write) -> str | None:
    """Say that the traffic moved between two instances, which may keep different data."""
    if write.source is None:
        return None
    related = write.situation.related
    if any(_are_instances(old, new, related) for old, new in _iter_switches(write)):
        return (
            f"the change to {write.step.target} moved traffic to another instance, "
            "so it may be a cutover, and the previous one may have outdated data"
        )
    return None


def _iter_switches(write: Write) -> Iterator[tuple[Object, Object]]:
    """Yield each Service that lost the traffic with the one that got it. A Service's own edit gives its two states."""
    if write.step.target.kind == kinds.SERVICE.kind:
        yield from [(write.after, write.before)] if write.after and write.before else ()
        return
    services = {fields.name(service): service for service in write.situation.related.get(kinds.SERVICE.resource, ())}
    changes = list(iter_reverted_settings(write))
    before = services.keys() & {name for change in changes for name in _NAME.findall(change.old)}
    after = services.keys() & {name for change in changes for name in _NAME.findall(change.new)}
    yield from ((services[old], services[new]) for old in sorted(before - after) for new in sorted(after - before))


def _are_instances(old: Object, new: Object, related: Objects) -> bool:
    """Return True if two Services have separate pods of one image. Without their pods, a common port shows that."""
    if fields.mapping(old, "spec", "selector") == fields.mapping(new, "spec", "selector"):
        return False
    previous, current = ({fields.name(pod): pod for pod in list_pods(service, related)} for service in (old, new))
    if not previous and not current:
        return fields.name(old) != fields.name(new) and bool(_list_ports(old) & _list_ports(new))
    images = (set().union(*map(_list_repositories, members.values())) for members in (previous, current))
    return previous.keys().isdisjoint(current) and bool(set.intersection(*images))


def _list_ports(service: Object) -> set[int | None]:
    return {fields.integer(port, "port") for port in fields.items(service, "spec", "ports")}


def _list_repositories(pod: Object) -> set[str]:
    return {split_image(fields.text(container, "image"))[0] for container in fields.items(pod, "spec", "containers")}
