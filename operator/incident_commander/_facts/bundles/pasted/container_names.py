"""Name the container of a table's pod after its probe Events, so that its status, Events and log belong together."""

import re
from collections.abc import Sequence
from dataclasses import replace

from incident_commander._core.ports import LogRef, Object
from incident_commander._core.ports.recording import UNNAMED
from incident_commander._facts.kube import fields

_KILLED = re.compile(r"(?:^Container |://)(?P<name>[a-z0-9-]+)(?: failed|:Container failed) (?:liveness|startup) probe")
_FIELD_PATH = re.compile(r"spec\.containers\{(?P<name>[a-z0-9-]+)\}")
_DEFAULTED = re.compile(r'Defaulted container "(?P<name>[a-z0-9-]+)" out of')


def is_probe_kill(event: Object) -> bool:
    """Return True for the Event in which the kubelet restarts a container because of its probe."""
    return fields.text(event, "reason") == "Killing" and _KILLED.search(fields.text(event, "message")) is not None


def name_probed_containers(pods: Sequence[Object], events: Sequence[Object], logs: dict[LogRef, list[str]]) -> None:
    """Name, in place, the failing container of each pod that has probe Events, and the logs that have no container."""
    by_pod: dict[tuple[str, str], list[Object]] = {}
    for event in events:
        if fields.text(event, "reason") == "Unhealthy" or is_probe_kill(event):
            by_pod.setdefault((fields.namespace(event), fields.text(event, "involvedObject", "name")), []).append(event)
    for pod in pods:
        key = fields.namespace(pod), fields.name(pod)
        specs, statuses = fields.items(pod, "spec", "containers"), fields.items(pod, "status", "containerStatuses")
        if key not in by_pod or not specs or not statuses or "image" in specs[0]:
            continue
        sources = [source for source in logs if (source.namespace, source.pod) == key]
        # Without a name in the Events, the container that has a previous log is the one that restarts.
        names = _list_names(by_pod[key]) or {s.container for s in sources if s.previous and s.container != UNNAMED}
        if len(names) != 1 or statuses[0].get("name") not in (UNNAMED, *names):
            continue
        (name,) = names
        pod["spec"]["containers"] = [specs[0] | {"name": name}, *specs[1:]]
        # A table has only the sum of the restarts.
        others = (status | {"restartCount": 0, "lastState": {}} for status in statuses[1:])
        pod["status"]["containerStatuses"] = [statuses[0] | {"name": name}, *others]
        for source in (source for source in sources if source.container == UNNAMED):
            lines = logs.pop(source)
            defaulted = _DEFAULTED.match(lines[0]) if lines else None
            logs.setdefault(replace(source, container=defaulted["name"] if defaulted else name), []).extend(lines)


def _list_names(events: Sequence[Object]) -> set[str]:
    """Return the containers that a probe has killed or, if there are none, those whose probe fails."""
    killed = (_KILLED.search(fields.text(event, "message")) for event in events)
    probed = (_FIELD_PATH.fullmatch(fields.text(event, "involvedObject", "fieldPath")) for event in events)
    return {match["name"] for match in killed if match} or {match["name"] for match in probed if match}
