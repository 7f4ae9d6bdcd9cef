"""Stores for past Incidents. Each module for an external service exports a ``DRIVER``."""

from collections.abc import Mapping

from incident_commander._adapters.memory import agentcore, bedrock_knowledge_base, opensearch, s3_vectors
from incident_commander._core.ports import Driver, PatternStore

_ALL: tuple[Driver[PatternStore], ...] = (
    bedrock_knowledge_base.DRIVER,
    agentcore.DRIVER,
    s3_vectors.DRIVER,
    opensearch.DRIVER,
)
DRIVERS: Mapping[str, Driver[PatternStore]] = {driver.name: driver for driver in _ALL}
"""Drivers by ``type`` in the ``--store`` file."""
