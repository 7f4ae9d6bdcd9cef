"""Deprecated readers of bundles and kubeconfigs."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path

from incident_commander._adapters.kubernetes.kubeconfig import Kubeconfig
from incident_commander._facts.bundles.bundle import Bundle
from incident_commander._facts.bundles.replay import read_evidence
from incident_commander._facts.collect.scope import RECORDED_LIMITS, Limits
from incident_commander._facts.snapshot.evidence import Evidence
from incident_commander.api.meta import TargetRef


def replayed(
    bundle: Bundle, *, target: TargetRef | None = None, namespace: str | None = None, limits: Limits = RECORDED_LIMITS
) -> Evidence:
    """Read a bundle's evidence."""
    return read_evidence(bundle, target=target, namespace=namespace, limits=limits)


async def replay(
    bundle: Bundle, *, target: TargetRef | None = None, namespace: str | None = None, limits: Limits = RECORDED_LIMITS
) -> Evidence:
    """Read a bundle's evidence from within an event loop."""
    return await asyncio.to_thread(read_evidence, bundle, target=target, namespace=namespace, limits=limits)


def check_kubeconfig(where: str, context: str | None) -> None:
    """Raise ``ConfigurationError`` if the kubeconfig or its context is unusable."""
    config = Kubeconfig.read(where)
    if context or config.current_context:
        config.extract_context(config.context_name(context))


def check_shape(kubeconfig: str | None) -> None:
    """Raise ``ConfigurationError`` if an existing kubeconfig is malformed."""
    paths = kubeconfig or os.environ.get("KUBECONFIG")
    if not paths and os.environ.get("KUBERNETES_SERVICE_HOST"):
        return
    for path in (paths or "~/.kube/config").split(os.pathsep):
        if Path(path).expanduser().is_file():
            Kubeconfig.read(path)
