"""Run an investigation in this process, with the configured models and stores."""

from collections.abc import Callable
from dataclasses import replace

from incident_agents._investigation.loop import FixSession, investigate
from incident_agents._investigation.prompt import INVESTIGATE
from incident_agents._investigation.scope import Scope, Sources, open_live_scope
from incident_commander._adapters.clock import SystemClock
from incident_commander._core.ports import Cluster, Metrics, Telemetry, Traces
from incident_commander._core.ports.investigator import Asker, OnStep
from incident_commander._processes.runtime.language_models import Configuration, load_model_config
from incident_commander._processes.runtime.log_store import load_log_store
from incident_commander._reporting.llm.allowance import Allowance, compute_allowance
from incident_commander._reporting.llm.budget import Amount
from incident_commander._reporting.llm.models import Models
from incident_commander.api.incident import Incident
from incident_commander.api.investigation import ToolStep, Transcript
from incident_commander.errors import ConfigurationError
from incident_commander.settings import Settings


def load_investigation_models(settings: Settings) -> Configuration:
    """Load the models. Raises ``ConfigurationError`` if none may investigate."""
    config = load_model_config(settings)
    if not config.routes.get(INVESTIGATE.name, any(map(INVESTIGATE.is_supported_by, config.models.values()))):
        raise ConfigurationError("no model that can call tools is configured for the task investigate")
    return replace(config, investigation_seconds=settings.investigation_seconds)


def build_sources(settings: Settings, cluster: Cluster, metrics: Metrics | None, traces: Traces | None) -> Sources:
    """Return the sources for a client of the cluster. Raises ``ConfigurationError``."""
    return Sources(cluster, metrics, load_log_store(settings), settings.namespace, traces)


async def run_investigation(
    config: Configuration,
    scope: Scope,
    question: str,
    on_step: Callable[[ToolStep], None],
    budget: Amount | None = None,
    telemetry: Telemetry | None = None,
    fixes: FixSession | None = None,
) -> Transcript:
    """Investigate within ``budget``, which defaults to one investigation's part of the configured limits."""
    clock = SystemClock()
    allowance = Allowance(budget or compute_allowance(config.limits, scope.namespace), clock.now)
    models = Models(config.models, config.routes, allowance, config.guardrail, telemetry, clock.sleep)
    transcript = await investigate(
        scope, question, models, allowance, on_step, seconds=config.investigation_seconds, fixes=fixes
    )
    if dropped := transcript.investigation.dropped:
        models.dropped(INVESTIGATE.name, transcript.investigation.model, len(dropped))
    return transcript


class LocalInvestigator:
    """``ports.Investigator`` for a console on a workstation, whose only user owns the kubeconfig."""

    def __init__(self, config: Configuration, sources: Sources) -> None:
        self._config, self._sources = config, replace(sources, has_asker=True)

    async def ask(self, incident: Incident, question: str, asker: Asker | None, on_step: OnStep) -> Transcript:
        """See ``ports.Investigator``."""
        scope = await open_live_scope(self._sources, SystemClock(), incident.metadata.namespace or "", incident)
        return await run_investigation(self._config, scope, question, on_step)
