"""Identification of what consumes a container's memory, such as workers, a tmpfs volume or an oversized heap."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta
from decimal import Decimal

from incident_agents._diagnosis.analysers.running.java_heaps import find_max_heap
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.reasons.raised_settings import find_raised_setting
from incident_agents._diagnosis.summary import Summary
from incident_agents._diagnosis.topology import stores
from incident_agents._diagnosis.workload import Workload
from incident_commander._core.ports import Object
from incident_commander._facts.kube import fields, pods
from incident_commander._facts.logs.lexicon import get_phrases
from incident_commander._facts.snapshot import citing
from incident_commander.api import kinds
from incident_commander.api.quantity import format_memory
from incident_commander.api.statement import Citation


@dataclass(frozen=True, slots=True)
class MemoryConsumer:
    """A cause of high memory usage in a container.

    ``description`` is a summary clause. ``needs`` is a sufficient limit in bytes, if known. ``hidden`` is True if a
    higher limit would only mask the problem.
    """

    description: str
    remedy: str
    citations: tuple[Citation, ...]
    avoid: str = ""
    needs: int = 0
    hidden: bool = False


def find_memory_consumer(
    case: Case, workload: Workload, pod: Object, container: pods.Container, limit: int
) -> MemoryConsumer | None:
    """Return the first matching explanation of the container's memory usage, or None."""
    if workload.is_injected(container.name):
        return None
    return (
        _check_workers_per_core(case, workload, pod, container)
        or _check_raised_setting(workload, container)
        or _check_open_files_limit(case, pod, container)
        or _check_jvm_heap(case, pod, container, limit)
        or _check_memory_backed_volume(workload, pod, container, limit)
        or _check_memory_setting(pod, container, limit)
        or _check_redis_maxmemory(workload, pod, container)
        or _check_last_activity(case, pod, container)
        or _check_node_os(case, workload, pod)
    )


_STARTED = get_phrases("WorkerStarted")
_MAX_DEFAULT_WORKERS = 6
"""Up to this many workers is a plausible fixed default."""
_MAX_LINE_GAP = 3
"""Maximum distance between worker log lines from the same startup."""


def _check_workers_per_core(
    case: Case, workload: Workload, pod: Object, container: pods.Container
) -> MemoryConsumer | None:
    """Detect a worker count that is a multiple of the node's cores (or one more) and ignores the CPU limit."""
    workers, cores = _count_workers(case, pod, container.name), _node_cores(case, pod)
    if (
        workers is None
        or not cores
        or workers[0] <= _MAX_DEFAULT_WORKERS
        or workers[0] % cores > 1
        or workers[0] < cores
    ):
        return None
    cpu_limit = fields.quantity(container.spec, "resources", "limits", "cpu")
    if cpu_limit is not None and cpu_limit >= cores:
        return None
    count, cited = workers
    comparison = next(
        (
            f"; on {fields.text(other, 'spec', 'nodeName')}, which has {other_cores}, it starts {other_workers[0]}"
            for other in workload.ready
            if (other_cores := _node_cores(case, other)) and other_cores < cores
            if (other_workers := _count_workers(case, other, container.name)) is not None and other_workers[0] < count
        ),
        "",
    )
    node = fields.text(pod, "spec", "nodeName")
    return MemoryConsumer(
        f"it starts {count} worker processes, based on the {cores} CPU cores of node {node}{comparison}",
        "Set a fixed number of workers that fits its limit: WEB_CONCURRENCY or --workers (gunicorn, Puma, "
        "uvicorn), worker_processes (nginx), --processes (uWSGI), --concurrency (Celery).",
        cited,
        avoid="a higher limit alone: it will start more workers on a larger node",
        hidden=True,
    )


def _count_workers(case: Case, pod: Object, container: str) -> tuple[int, tuple[Citation, ...]] | None:
    """Return the number of workers that the container logs at startup, with citations."""
    for log in case.logs(pod, container):
        for remark in case.listen(log).find_matching_groups(_STARTED):
            match = _STARTED.search(remark.line)
            if match is not None and match.groupdict().get("count"):
                return int(match["count"]), (citing.cite_log(log, remark.line),)
            count = 1
            for previous, index in zip(remark.indexes, remark.indexes[1:], strict=False):
                if index - previous > _MAX_LINE_GAP:
                    break
                count += 1
            return count, (citing.cite_log(log, log.lines[remark.indexes[count - 1]]),)
    return None


def _node_cores(case: Case, pod: Object) -> int:
    node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
    return int(fields.quantity(node, "status", "capacity", "cpu") or 0)


def _check_raised_setting(workload: Workload, container: pods.Container) -> MemoryConsumer | None:
    """Detect a batch size, concurrency or similar setting that the newest revision increased."""
    setting = find_raised_setting(workload, container.name)
    if setting is None:
        return None
    return MemoryConsumer(
        f"the newest revision raised {setting.name} from {setting.before} to {setting.now}",
        f"Set {setting.name} back to {setting.before}, or raise the memory limit to support {setting.now}.",
        tuple(citing.cite_object(obj, path) for obj, path in workload.differences(container.name)[:4]),
    )


_UNLIMITED_OPEN_FILES = get_phrases("OpenFilesUnbounded")
_STARTUP_WINDOW = timedelta(seconds=30)


def _check_open_files_limit(case: Case, pod: Object, container: pods.Container) -> MemoryConsumer | None:
    """Detect an OOM kill at startup with an unlimited nofile ulimit.

    Older software allocates per possible descriptor.
    """
    _, terminated = container.termination() or ("", {})
    started, finished = fields.moment(terminated, "startedAt"), fields.moment(terminated, "finishedAt")
    if started is None or finished is None or finished - started > _STARTUP_WINDOW:
        return None
    lines = [(citing.cite_note(note, line), line) for note in case.evidence.notes for line in note.lines]
    lines += [(citing.cite_log(log, line), line) for log in case.logs(pod) for line in log.lines]
    for cited, line in lines:
        if _UNLIMITED_OPEN_FILES.match(line):
            return MemoryConsumer(
                "its node does not limit open files (LimitNOFILE=infinity), and older software such as MySQL 5.7 "
                "allocates memory for every possible file descriptor",
                "Set LimitNOFILE=1048576 for containerd on the nodes and restart containerd. Alternatively, start "
                "the application with ulimit -n 65536, or upgrade it.",
                (cited,),
                avoid="a higher memory limit: it will be exhausted too",
                hidden=True,
            )
    return None


def _check_jvm_heap(case: Case, pod: Object, container: pods.Container, limit: int) -> MemoryConsumer | None:
    """Detect a JVM that does not support the node's cgroup version and sizes its heap from the node's memory."""
    heap = find_max_heap(case, pod, container.name)
    if heap is None or heap[0] <= limit:
        return None
    return MemoryConsumer(
        f"its JVM does not detect that limit and sizes its heap at {format_memory(heap[0])}, based on the node's "
        "memory",
        "Set the heap size explicitly (-Xmx or -XX:MaxRAM, 75% of the limit) until you can update to a JDK that "
        "supports this kernel's cgroups.",
        (heap[1],),
        avoid="a higher limit alone: the heap size depends on the node, not on the limit",
        hidden=True,
    )


_MAX_LIMIT_TO_VOLUME_RATIO = 4
"""A volume whose sizeLimit is under a quarter of the memory limit is not treated as the cause."""


def _check_memory_backed_volume(
    workload: Workload, pod: Object, container: pods.Container, limit: int
) -> MemoryConsumer | None:
    """Detect a memory-backed emptyDir, which counts against the memory limit.

    https://kubernetes.io/docs/concepts/storage/volumes/#emptydir
    """
    mounts = {fields.text(mount, "name"): mount for mount in fields.items(container.spec, "volumeMounts")}
    for n, volume in enumerate(fields.items(pod, "spec", "volumes")):
        name = fields.text(volume, "name")
        size_limit = fields.quantity(volume, "emptyDir", "sizeLimit")
        if name not in mounts or fields.text(volume, "emptyDir", "medium") != "Memory":
            continue
        if size_limit is not None and size_limit * _MAX_LIMIT_TO_VOLUME_RATIO < limit:
            continue
        size_prefix = f"up to {format_memory(int(size_limit))} of " if size_limit else ""
        return MemoryConsumer(
            f"{size_prefix}emptyDir {name} ({fields.text(mounts[name], 'mountPath')}) is kept in memory (medium: "
            "Memory), which "
            "counts against that limit and is not cleared when the container restarts",
            f"Give emptyDir {name} a sizeLimit well below the memory limit, or keep it on disk (without medium: "
            f"Memory). Only a new pod empties it: `kubectl delete pod {fields.name(pod)} -n {workload.namespace}`",
            (citing.cite_object(pod, f"spec.volumes[{n}].emptyDir"),),
            avoid=(
                "restarting the container, or a higher limit alone: the volume keeps its contents and continues to grow"
            ),
            hidden=True,
        )
    return None


_UNITS = {"": 1, "k": 1 << 10, "m": 1 << 20, "g": 1 << 30, "t": 1 << 40}
_MEMORY_SETTING = re.compile(
    # https://docs.oracle.com/en/java/javase/21/docs/specs/man/java.html
    r"(?P<java>-Xmx(?P<heap>\d{1,12})(?P<unit>[kmgt]?))(?![\w.])|"
    # https://nodejs.org/api/cli.html#--max-old-space-sizesize-in-mib
    r"(?P<node>--max[-_]old[-_]space[-_]size[= ](?P<mib>\d{1,7}))|"
    # Redis, MySQL, PostgreSQL and the Go runtime, as options or variables.
    r"(?P<named>\b(?:maxmemory|innodb[-_]buffer[-_]pool[-_]size|shared_buffers|GOMEMLIMIT)[= ]"
    r"(?P<size>\d{1,14})(?P<of>[kmgt]?)i?b?)\b|"
    # A percentage of the container's limit or the node's memory.
    r"(?P<share>-XX:MaxRAMPercentage=(?P<percent>\d{1,3}))",
    re.IGNORECASE,
)
"""Options that set the size of an application's heap or cache."""


def _check_memory_setting(pod: Object, container: pods.Container, limit: int) -> MemoryConsumer | None:
    """Detect a heap or cache setting of at least 90% of the limit, which leaves no headroom for other allocations."""
    for path, text in _list_args_and_env(container):
        for match in _MEMORY_SETTING.finditer(text):
            size = _parse_setting_bytes(match, limit)
            if size * 10 >= limit * 9:
                effect = (
                    "exceeds that limit"
                    if size > limit
                    else "leaves too little of that limit for the rest of the process"
                )
                return MemoryConsumer(
                    f"{match[0]} allows {format_memory(size)}, which {effect}",
                    f"Reduce {match[0]} to at most 75% of the memory limit, or raise the limit to "
                    f"{_format_limit_with_headroom(size)}.",
                    (citing.cite_object(pod, f"{container.spec_path}.{path}"),),
                    needs=size * 4 // 3,
                )
    return None


def find_fixed_heap(container: pods.Container) -> str:
    """Return the option that gives a JVM's or Node.js's heap an absolute size, or an empty string."""
    matches = (match for _, text in _list_args_and_env(container) for match in _MEMORY_SETTING.finditer(text))
    return next((match[0] for match in matches if match["java"] or match["node"]), "")


def _parse_setting_bytes(match: re.Match[str], limit: int) -> int:
    if match["percent"]:
        return limit * int(match["percent"]) // 100
    if match["mib"]:
        return int(match["mib"]) * _UNITS["m"]
    unit = (match["unit"] or match["of"] or "").lower()
    return int(match["heap"] or match["size"]) * _UNITS[unit]


def _format_limit_with_headroom(size: int) -> str:
    return format_memory(int(Decimal(size * 4 // 3) // _UNITS["m"] + 1) * _UNITS["m"])


def _list_args_and_env(container: pods.Container) -> Iterator[tuple[str, str]]:
    """Yield the field path and text of the container's command, arguments and environment variables."""
    for part in ("command", "args"):
        if arguments := fields.get_strings(container.spec, part):
            yield part, " ".join(arguments)
    for n, variable in enumerate(fields.items(container.spec, "env")):
        if value := fields.text(variable, "value"):
            yield f"env[{n}].value", f"{fields.text(variable, 'name')}={value}"


def _check_redis_maxmemory(workload: Workload, pod: Object, container: pods.Container) -> MemoryConsumer | None:
    """Detect Redis without maxmemory. Instances with a configuration file are skipped because it may be set there."""
    settings = " ".join(text for _, text in _list_args_and_env(container)).lower()
    mounted = any(fields.mapping(volume, "configMap") for volume in fields.items(pod, "spec", "volumes"))
    if stores.detect_datastore(workload) != "redis" or "maxmemory" in settings or mounted or ".conf" in settings:
        return None
    return MemoryConsumer(
        "its dataset is unbounded (it has no maxmemory)",
        "Set maxmemory to 75% of the memory limit. If it is only a cache, also set maxmemory-policy allkeys-lru to "
        "evict the least recently used keys.",
        (citing.cite_object(pod, container.spec_path),),
        avoid="a higher limit alone: the dataset will grow to fill it",
        hidden=True,
    )


def _check_node_os(case: Case, workload: Workload, pod: Object) -> MemoryConsumer | None:
    """Detect OOM kills that occur on one OS image or kernel while replicas on another are healthy."""
    others = [other for other in workload.ready if not pods.was_oom_killed(other)]
    parts = ("osImage", "kernelVersion")
    systems = ((_node_info(case, pod, part), {_node_info(case, other, part) for other in others}) for part in parts)
    difference = next((pair for pair in systems if pair[0] and pair[1] and not {"", pair[0]} & pair[1]), None)
    if difference is None:
        return None
    failing_system, healthy_systems = difference
    return MemoryConsumer(
        f"only on nodes with {failing_system}, not on those with {min(healthy_systems)}: a runtime without cgroup v2 "
        "support sizes itself from the node's memory, and one that reserves memory per file descriptor (Erlang, "
        "HAProxy, MySQL) uses far more if the open files limit is a billion",
        "Update the runtime (at least Java 8u372, 11.0.16 or 15, .NET 5, Node 20), or cap its heap: -Xmx, "
        "--max-old-space-size. If it is killed at startup, limit open files: ulimit -n 65536, ERL_MAX_PORTS.",
        (citing.cite_object(pod, "spec.nodeName"),),
        avoid="a higher limit alone: it would use all of the node's memory",
        hidden=True,
    )


def _node_info(case: Case, pod: Object, field: str) -> str:
    """Return a ``nodeInfo`` field of the pod's node, reducing kernel versions to major.minor."""
    node = case.find(kinds.NODE, "", fields.text(pod, "spec", "nodeName"))
    value = fields.text(node, "status", "nodeInfo", field)
    return f"kernel {'.'.join(value.split('.')[:2])}" if field == "kernelVersion" and value else value


_REPLAYING, _FORKED = get_phrases("SeriesReplayed"), get_phrases("SnapshotForked")


def _check_last_activity(case: Case, pod: Object, container: pods.Container) -> MemoryConsumer | None:
    """Detect an OOM kill during WAL replay or a snapshot, from the last log lines."""
    if (replay_line := cite_wal_replay(case, pod, container)) is not None:
        return MemoryConsumer(
            Summary("it is killed while replaying its write-ahead log", "there are too many series to fit in memory"),
            "Raise the limit until it starts; then find the high-cardinality label (promtool tsdb analyze; topk(10, "
            "count by (__name__, job) ({__name__=~'.+'}))), drop that label, and set a sampleLimit.",
            (replay_line,),
            avoid="a higher limit alone: the number of series will keep growing",
        )
    log = next(case.logs(pod, container.name), None)
    for line in reversed(log.lines[-5:] if log is not None else ()):
        if log is not None and _FORKED.match(line):
            return MemoryConsumer(
                "it is killed while saving a snapshot: pages modified during the save are duplicated (copy-on-write)",
                "Keep maxmemory at about half of the container's limit, or save less often.",
                (citing.cite_log(log, line),),
            )
    return None


def cite_wal_replay(case: Case, pod: Object, container: pods.Container) -> Citation | None:
    """Cite a WAL replay message among the container's last log lines, or return None."""
    log = next(case.logs(pod, container.name), None)
    lines = log.lines[-5:] if log is not None else ()
    return next((citing.cite_log(log, line) for line in reversed(lines) if log and _REPLAYING.match(line)), None)
