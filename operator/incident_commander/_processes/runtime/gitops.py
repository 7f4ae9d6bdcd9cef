"""Add git write-back to the executor's process."""

from contextlib import suppress
from datetime import timedelta

from incident_commander._adapters.telemetry.gauges import PauseGauge, RepositoryGauge
from incident_commander._core.ports.renderer import Renderer
from incident_commander._processes.executor.gitops.context import GitOpsSettings
from incident_commander._processes.executor.gitops.probe import ReadinessProbe
from incident_commander._processes.executor.reconciler import Executor
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.predicates import git_interest, preparation_interest, source_interest
from incident_commander._processes.runtime.process import Process
from incident_commander.errors import ConfigurationError, Forbidden
from incident_commander.settings import PREFIX, Settings
lazy from incident_commander._adapters.forges import HttpForges
lazy from incident_commander._adapters.renderer.client import HttpRenderer
lazy from incident_commander._adapters.renderer.local import LocalRenderer, find_tools
lazy from incident_commander._fixes.gitops.repositories import parse_repositories

_SWEEP_SECONDS = 30.0


def build_gitops_settings(process: Process) -> GitOpsSettings:
    """Build the clients of the configured repositories. Raises ``ConfigurationError``."""
    settings = process.settings
    max_pause = timedelta(seconds=settings.gitops_max_pause_seconds)
    if settings.gitops_repositories is None:
        return GitOpsSettings(argo_namespace=settings.gitops_argo_namespace, max_pause=max_pause)
    if settings.gitops_credentials_dir is None:
        raise ConfigurationError(f"{PREFIX}GITOPS_REPOSITORIES is set; also set {PREFIX}GITOPS_CREDENTIALS_DIR")
    repositories = tuple(parse_repositories(settings.gitops_repositories))
    forges = HttpForges(repositories, settings.gitops_credentials_dir, process.clock)
    process.close_on_exit(forges.close)
    return GitOpsSettings(
        forges,
        settings.gitops_argo_namespace,
        max_pause,
        settings.notify_links.get("Console", ""),
        repositories,
        renderer=_build_renderer(settings),
    )


def _build_renderer(settings: Settings) -> Renderer | None:
    if (url := settings.gitops_renderer_url) is None:
        if settings.keys_dir is None:  # Only the all-in-one development process renders beside credentials.
            return None
        return LocalRenderer(tools) if (tools := find_tools()) else None
    if not url.startswith(("http://", "https://")):
        raise ConfigurationError(f"{PREFIX}GITOPS_RENDERER_URL must be a URL such as http://renderer:8082")
    return HttpRenderer(url)


def add_gitops(process: Process, executor: Executor, lease: LeaseHold) -> None:
    """Add the work queues. Pauses need no repository."""
    is_configured = process.settings.gitops_repositories is not None
    interest = source_interest if is_configured else preparation_interest
    probe = ReadinessProbe(executor.git, RepositoryGauge(process.registry, lease.is_held).show)
    process.add("executor-sources", probe.yield_to(executor.sources.reconcile), interest, lease)
    process.add("executor-git", probe.yield_to(executor.reconcile), git_interest, lease)
    gauge = PauseGauge(process.registry, lease.is_held)

    async def sweep() -> float:
        with suppress(Forbidden):  # The chart grants no access if pausing is turned off.
            for state, count in (await executor.delivery.pauses.sweep()).items():
                gauge.show(state, count)
        return _SWEEP_SECONDS

    if is_configured or process.settings.preset.can_write:
        process.repeat("executor-pauses", sweep, lease)
    if is_configured:
        process.repeat("executor-revisions", executor.sources.healthy.record, lease)
        process.repeat("executor-checks", probe.step, lease)
