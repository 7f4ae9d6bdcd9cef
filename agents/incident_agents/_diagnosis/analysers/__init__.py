"""The analyser registry. Any module below this package with a ``QUESTION`` and ``analyse(case)`` is an analyser."""

import importlib
import pkgutil
from collections.abc import Mapping
from typing import cast

from incident_agents._diagnosis.finding import Analyser

ORDER = """
    gone images config setups startup mounts port_conflicts permissions crashes memory misdelivered exhaustion
    application_errors evictions rollouts regressions vertical cpu autoscaling disruption clients saturation disks
    network quota admission namespaces scheduling unscheduled daemons probes services listeners scaled references
    unreached service_links dns ingress gateways databases queries lagging policies certificates faults followers
    external forward_proxies breakers dependencies slow jobs keys nodes components proxying control_plane volumes
    claims
"""
"""Tie-break order for findings of equal confidence. Unlisted analysers come last."""


def _discover_analysers() -> dict[str, Analyser]:
    files = (name for _, name, is_package in pkgutil.walk_packages(__path__, f"{__name__}.") if not is_package)
    analysers = [
        cast(Analyser, module) for module in map(importlib.import_module, files) if hasattr(module, "QUESTION")
    ]
    by_file = {analyser.__name__.rpartition(".")[2]: analyser for analyser in analysers}
    order = dict.fromkeys(file for file in (*ORDER.split(), *by_file) if file in by_file)
    return {file: by_file[file] for file in order}


ALL: Mapping[str, Analyser] = _discover_analysers()
"""All analysers, keyed by their module names, which reports show."""
