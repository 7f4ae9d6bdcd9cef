"""Reads each process's resource usage, and the bytes that the operator stores."""

import json
import re
from collections import Counter
from contextlib import closing
from http.client import HTTPConnection

from bench.proc import anonymous_mib, count_sockets, cpu_seconds, peak_mib, resident_mib
from incident_commander._facts.kube import fields
from incident_commander.api import kinds
from incident_commander.api.names import OPERATOR_NAMESPACE
from tests.controlplane import ControlPlane
from tests.functional.house import House

_SCRAPE_TIMEOUT_SECONDS = 60.0
_STORE_NAME = re.compile(r"incident-commander-(changes|record|attempts)")


def sample_processes(house: House) -> dict[str, dict[str, float]]:
    """Return the usage by process. Raises RuntimeError if a process has exited, and OSError if one does not respond."""
    if exited := [name for name, process in house.processes.items() if process.poll() is not None]:
        raise RuntimeError(f"{', '.join(exited)} exited\n{house.tails()}")
    usage = {}
    for name, process in house.processes.items():
        series = _scrape(house.ports[name])
        usage[name] = {
            "rss_mib": resident_mib(process.pid),
            "anonymous_mib": anonymous_mib(process.pid),
            "peak_mib": peak_mib(process.pid),
            "cpu_seconds": cpu_seconds(process.pid),
            "sockets": count_sockets(process.pid),
            "tasks": _sum_series(series, "incident_commander_asyncio_tasks"),
            "requests": _sum_series(series, "incident_commander_api_requests_total"),
            "series": len(series),
        }
    return usage


def measure_config_maps(plane: ControlPlane) -> dict[str, int]:
    """Return the JSON bytes of the ConfigMaps in the operator's namespace, by store."""
    sizes: Counter[str] = Counter()
    for obj in plane.request("GET", kinds.CONFIG_MAP.path(OPERATOR_NAMESPACE))["items"]:
        store = _STORE_NAME.match(fields.name(obj))
        sizes[store[1] if store else "other"] += len(json.dumps(obj, separators=(",", ":")))
    return dict(sizes)


def _scrape(port: int) -> list[str]:
    with closing(HTTPConnection("127.0.0.1", port, timeout=_SCRAPE_TIMEOUT_SECONDS)) as connection:
        connection.request("GET", "/metrics")
        return [line for line in connection.getresponse().read().decode().splitlines() if not line.startswith("#")]


def _sum_series(series: list[str], metric: str) -> float:
    return sum(float(line.rpartition(" ")[2]) for line in series if line.startswith((f"{metric} ", f"{metric}{{")))
