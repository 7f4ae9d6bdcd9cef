"""Evidence collection from a bundle, using the same code as for a live cluster."""

import asyncio
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.cluster import BundleCluster
from incident_commander._facts.bundles.dump.loader import open_bundle
from incident_commander._facts.bundles.metrics import BundleMetrics
from incident_commander._facts.collect.gatherer import gather
from incident_commander._facts.collect.scope import RECORDED, RECORDED_LIMITS, Limits
from incident_commander._facts.kube import fields
from incident_commander._facts.kube.listing import SYSTEM
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api import kinds
from incident_commander.api.meta import TargetRef


def read_evidence(
    recorded: Path | Bundle,
    *,
    target: TargetRef | None = None,
    namespace: str | None = None,
    limits: Limits = RECORDED_LIMITS,
) -> Evidence:
    """Collect a bundle's evidence as of its capture time. ``target`` defaults to the bundle's target.

    ``namespace`` restricts the scope. Corrupt or missing files become gaps. Raises ``BundleError`` if the path is not a
    bundle.
    """
    bundle = recorded if isinstance(recorded, Bundle) else open_bundle(recorded, namespace)
    results: list[Evidence] = []

    async def collect() -> None:
        evidence = await gather(
            target or bundle.target,
            cluster=BundleCluster(bundle),
            metrics=BundleMetrics(bundle) if bundle.series() else None,
            clock=_StoppedClock(bundle.captured_at),
            namespace=namespace,
            scope=RECORDED,
            limits=limits,
            recording=bundle,
        )
        partial = tuple(dict.fromkeys((*evidence.partial, *bundle.incomplete_kinds)))
        spans = [span for span in bundle.spans if namespace is None or span.namespace in ("", namespace)]
        baselines = (*bundle.search_baselines(evidence.logs), *bundle.baseline_logs)
        evidence = replace(evidence, coverage=bundle.coverage, spans=spans, baseline_logs=baselines)
        results.append(replace(evidence, partial=partial, namespace=namespace or _get_sole_namespace(bundle, evidence)))

    # ``asyncio.run`` builds a repr of the result when it restores the signal handler. Returning the evidence that way
    # would add a tenth to the diagnosis time.
    asyncio.run(collect())
    return results[0]


def _get_sole_namespace(bundle: Bundle, evidence: Evidence) -> str | None:
    """Return the bundle's only captured namespace.

    Return None if there are several, or if it has pods outside that namespace and kube-system.
    """
    namespaces = {fields.namespace(pod) for pod in evidence.list_objects(kinds.POD)} - {SYSTEM}
    captured = bundle.captured_namespaces
    return next(iter(captured)) if len(captured) == 1 and namespaces <= captured else None


class _StoppedClock:
    """``ports.Clock`` fixed at the capture time."""

    def __init__(self, at: datetime) -> None:
        self._at = at

    def now(self) -> datetime:
        """Return the capture time."""
        return self._at

    async def sleep(self, seconds: float) -> None:
        """Return immediately."""
