"""The memory store in the coordinator's process. Imported only if one is configured."""

import asyncio
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

from incident_commander._adapters.memory import DRIVERS
from incident_commander._adapters.text_files import read_text_file
from incident_commander._core.ports import Cluster, Similar
from incident_commander._processes.coordinator.memory_search import FindNearest, MemorySearcher
from incident_commander._processes.coordinator.unusable_settings import InvalidSettingsReporter
from incident_commander._processes.runtime.drivers import parse_entries, read_yaml
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander.errors import ConfigurationError, StoreError
lazy from incident_commander._adapters.memory.embedded import EmbeddedStore


def add_memory_search(process: Process, cluster: Cluster, lease: LeaseHold, path: Path) -> None:
    """Add the reconciler that searches the store. If the configuration is invalid, report that instead."""
    try:
        searcher = MemorySearcher(cluster, process.clock, load_search(path))
    except (ConfigurationError, OSError) as error:
        config_map, message = (process.settings.namespace, "memory-store"), f"The memory store is disabled: {error}"
        reporter = InvalidSettingsReporter(cluster, process.clock, config_map, "MemoryStoreNotUsable", message)
        process.repeat("memory", reporter.report, lease)
    else:
        process.add("memory", searcher.reconcile, searcher.interest, lease)


def load_search(path: Path) -> FindNearest:
    """Return the search function of a local store, or of the service that a YAML file describes."""
    if path.suffix.lower() not in (".yaml", ".yml"):
        return lambda text, limit: asyncio.to_thread(_search_local_store, path, text, limit)
    config = {"store": read_yaml(read_text_file(path))}
    return parse_entries(config, DRIVERS, "a store", "{type: opensearch, url: ...}")["store"].make().nearest


def _search_local_store(path: Path, text: str, limit: int) -> Sequence[Similar]:
    """Search without building an index, which could exceed the coordinator's memory limit. Blocks."""
    if not path.exists():
        raise StoreError(f"{path} does not exist: create it with `memory import --store`")
    try:
        store = EmbeddedStore(path, may_index=False)
    except ImportError as error:
        raise StoreError(f"{error.name} is missing: pip install 'incident-commander[memory]'") from error
    with closing(store):
        return asyncio.run(store.nearest(text, limit))
