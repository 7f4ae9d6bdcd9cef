"""Language models in the coordinator's process. Imported only where some are configured."""

from functools import partial

from incident_commander._core.ports import Cluster
from incident_commander._processes.coordinator.explanations import Explanations
from incident_commander._processes.coordinator.investigations import Investigations
from incident_commander._processes.coordinator.model_caps import SpendingLimitReporter
from incident_commander._processes.coordinator.unusable_settings import InvalidSettingsReporter
from incident_commander._processes.runtime.investigator_client import RemoteInvestigator
from incident_commander._processes.runtime.language_models import load_model_config
from incident_commander._processes.runtime.lease import LeaseHold
from incident_commander._processes.runtime.process import Process
from incident_commander._reporting.llm.hypotheses import SUPPOSE
from incident_commander._reporting.llm.ledger import Ledger
from incident_commander._reporting.llm.models import Models
from incident_commander.errors import ConfigurationError

_NOT_USABLE = "LanguageModelsNotUsable"


def add_explanations(process: Process, cluster: Cluster, lease: LeaseHold) -> None:
    """Add the reconciler that explains Incidents. If the model configuration is invalid, report that instead."""
    try:
        config = load_model_config(process.settings)
    except ConfigurationError as error:
        config_map = (process.settings.namespace, "language-models")
        message = f"Language models are disabled; Incidents are handled without them: {error}"
        unusable = InvalidSettingsReporter(cluster, process.clock, config_map, _NOT_USABLE, message)
        process.telemetry.models_unusable()
        process.repeat("explanations", unusable.report, lease)
        return
    caps = SpendingLimitReporter(cluster, process.clock, process.settings.namespace, process.telemetry)
    ledger = Ledger(cluster, process.clock, process.settings.namespace, config.limits, caps.report)
    routes = config.routes
    if process.settings.investigator_url and process.settings.investigate_automatically:
        settings = process.settings
        connect = partial(RemoteInvestigator, settings, ledger, config.limits)
        proposer = connect(may_propose=True) if settings.investigator_proposes and settings.preset.can_write else None
        reviewer = connect(is_second_opinion=True) if settings.investigator_second_opinion else None
        investigations = Investigations(cluster, process.clock, connect(), proposer, settings.namespace, reviewer)
        queue = process.add("investigations", investigations.reconcile, investigations.interest, lease)
        queue.grace_seconds = settings.investigation_seconds
        routes = {SUPPOSE.name: [], **routes}  # Investigations replace this task, unless the user has routed it.
    explanations = Explanations(
        cluster,
        process.clock,
        Models(config.models, routes, ledger, config.guardrail, process.telemetry, process.clock.sleep),
        language=config.language,
        operator_namespace=process.settings.namespace,
    )
    process.add("explanations", explanations.reconcile, explanations.interest, lease)
