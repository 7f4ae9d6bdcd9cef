"""Assignment of log files to containers, by the names of the dump's pods in their paths."""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping

from incident_commander._core.ports import LogRef, Object
from incident_commander._facts.bundles.dump.files import CHUNK_BYTES, Extent
from incident_commander._facts.collect.gaps import Gaps
from incident_commander._facts.collect.log_reader import format_log_name
from incident_commander._facts.kube import fields, pods

_LOG_FILE = re.compile(r"(?P<name>.*?)(?P<previous>[-._/]previous)?(?:\.insecure)?\.(?i:log|txt)")
_GENERIC_NAME = re.compile(r"logs?|current|\d+")
_MIN_TAIL_BYTES = 4096


class PodIndex:
    """A lookup of containers by file path."""

    def __init__(self, all_pods: Iterable[Object]) -> None:
        self._by_name: dict[str, list[Object]] = defaultdict(list)
        for pod in all_pods:
            self._by_name[fields.name(pod)].append(pod)
        self._namespaces = {fields.namespace(pod) for named in self._by_name.values() for pod in named}

    def find_container(self, path: str) -> LogRef | None:
        """Return the container whose log is at ``path``, or None unless exactly one fits."""
        match = _LOG_FILE.fullmatch(path)
        if match is None or (path.lower().endswith(".txt") and "log" not in path):
            return None
        names = re.split("[/_]", match["name"])
        for index, name in enumerate(names):
            candidates = self._by_name.get(name, [])
            # Two folders up is must-gather's NAMESPACE/pods/POD.
            parents = [parent for parent in names[max(0, index - 2) : index] if parent in self._namespaces]
            in_parent = [pod for pod in candidates if fields.namespace(pod) in parents[-1:]]
            # A collector's folder may be named like a namespace, but only fixed pod names repeat across namespaces.
            generated = [pod for pod in candidates if "pod-template-hash" in fields.strings(pod, "metadata", "labels")]
            candidates = (in_parent or generated) if parents else candidates
            if len(candidates) == 1 and (container := _select_container(candidates[0], names[index + 1 :])):
                return LogRef(fields.namespace(candidates[0]), name, container, bool(match["previous"]))
        return None


def _select_container(pod: Object, names: list[str]) -> str | None:
    """Return the container that the path names after the pod, or the only one if it names none."""
    containers = {container.name for container in pods.containers(pod)}
    specific = {name for name in names if not _GENERIC_NAME.fullmatch(name)}
    main = {fields.text(container, "name") for container in fields.items(pod, "spec", "containers")}
    selected = specific or (containers & set(names[:1])) or main
    return next(iter(selected)) if len(selected) == 1 and selected <= containers else None


def shorten_healthy_logs(
    logs: Mapping[LogRef, Extent], all_pods: Mapping[tuple[str, str], Object], max_bytes: int, gaps: Gaps
) -> dict[LogRef, Extent]:
    """Cut the longest logs of healthy pods to their tails, so that together they have about ``max_bytes``."""
    result = dict(logs)
    healthy = [ref for ref in logs if _is_healthy(all_pods.get((ref.namespace, ref.pod), {}))]
    for index, ref in enumerate(sorted(healthy, key=lambda ref: logs[ref].size)):
        log, allowed = logs[ref], max(_MIN_TAIL_BYTES, max_bytes // (len(healthy) - index))
        if log.size > allowed:
            with log.open() as file:
                start = file.seek(log.size - allowed) + len(file.readline(CHUNK_BYTES))
            result[ref] = log.slice(start, log.size)
            gaps.add("the pod is healthy, so only the end was read and numbered; use -n", format_log_name(ref))
        max_bytes -= result[ref].size
    return result


def _is_healthy(pod: Object) -> bool:
    return pods.phase(pod) == "Succeeded" or (pods.is_ready(pod) and not any(c.restarts for c in pods.containers(pod)))
