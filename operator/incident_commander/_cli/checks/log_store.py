"""Check the log store by searching it for a pod whose log the kubelet has."""

import os
from contextlib import suppress
from datetime import datetime, timedelta

from incident_commander._cli.checks.facts import Facts, Unread
from incident_commander._cli.checks.finding import Finding, ok, skipped, warn
from incident_commander._cli.checks.inputs import find_env_value
from incident_commander._core.ports import Cluster, LogRef
from incident_commander._core.ports.cluster import read_timed_log
from incident_commander._core.ports.log_store import LogQuery, LogStore
from incident_commander._facts.kube import fields, pods
from incident_commander._processes.runtime.log_store import load_log_store, parse_log_store
from incident_commander.api import kinds
from incident_commander.api.names import LABEL_MANAGED
from incident_commander.errors import ClusterError, ConfigurationError, Forbidden, LogsUnavailable
from incident_commander.settings import PREFIX, Settings

_CHECK = "Log store"
_VARIABLE = f"{PREFIX}LOG_STORE_FILE"
_FROM_HERE = f"to check it from here, forward its port and set {_VARIABLE}; see docs/reference/evidence.md"
_WINDOW = timedelta(hours=24)
_MAX_CANDIDATES = 5


async def probe_log_store(cluster: Cluster, facts: Facts) -> list[Finding]:
    """Check the store in the local environment, or else the installed one. Without either there is no finding."""
    is_local = bool(os.environ.get(_VARIABLE))
    namespaces = facts.list_objects(kinds.NAMESPACE)
    listed = [] if isinstance(namespaces, Unread) else namespaces
    managed = [fields.name(obj) for obj in listed if fields.text(obj, "metadata", "labels", LABEL_MANAGED) == "true"]
    try:
        store = load_log_store(Settings.from_environment(os.environ)) if is_local else None
        if store is None:
            if not find_env_value(facts.list_objects(kinds.DEPLOYMENT), _VARIABLE):
                return []
            text = fields.text(await cluster.get(kinds.CONFIG_MAP, facts.namespace, "log-store"), "data", "store.yaml")
            if "File:" in text:
                return [skipped(_CHECK, "its Secrets are mounted only in the operator's pods", _FROM_HERE)]
            store = parse_log_store(text)
        ref = await _find_logging_pod(cluster, [*managed[:_MAX_CANDIDATES], facts.namespace], facts.now - _WINDOW)
    except ConfigurationError as error:
        return [warn(_CHECK, str(error), "correct logStore in the chart's values, or the file")]
    except ClusterError as error:
        return [skipped(_CHECK, str(error), "run doctor with permission to read pods, their logs and ConfigMaps")]
    if ref is None:
        return [skipped(_CHECK, "found no pod that logged in the last day", f"label a namespace {LABEL_MANAGED}=true")]
    return [await check_known_pod(store, ref, facts.now, is_local=is_local)]


async def check_known_pod(store: LogStore, ref: LogRef, now: datetime, *, is_local: bool = True) -> Finding:
    """Search by namespace, pod and container, which proves all three field names."""
    name = f"{ref.namespace}/{ref.pod}"
    advice = "check the log shipper, and the store's url, tenant, match and field names"
    try:
        lines = await store.search(LogQuery(ref.namespace, now - _WINDOW, now, ref.pod, ref.container, limit=20))
    except (LogsUnavailable, Forbidden) as error:
        if not is_local and isinstance(error.__cause__, OSError):
            return skipped(_CHECK, str(error), _FROM_HERE)
        return warn(_CHECK, str(error), advice)
    if not lines:
        return warn(_CHECK, f"it has no lines of pod {name}, although the kubelet has some", advice)
    if not any(line.text.strip() for line in lines):
        return warn(_CHECK, f"its records of pod {name} have no text", "make the log shipper retain the message field")
    return ok(_CHECK, f"found a line of pod {name} from {lines[-1].at:%H:%M} UTC")


async def _find_logging_pod(cluster: Cluster, namespaces: list[str], since: datetime) -> LogRef | None:
    for namespace in namespaces:
        for pod in [*filter(pods.is_ready, await cluster.list(kinds.POD, namespace))][:_MAX_CANDIDATES]:
            ref = LogRef(namespace, fields.name(pod), fields.text(pod, "spec", "containers", 0, "name"))
            with suppress(LogsUnavailable):
                if await read_timed_log(cluster, ref, tail_lines=1, limit_bytes=1024, since=since):
                    return ref
    return None
