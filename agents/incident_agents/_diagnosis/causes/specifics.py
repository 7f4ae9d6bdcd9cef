"""Name the Secret, key, revision or dependency to which general advice applies."""

import re
import shlex
from datetime import timedelta

from incident_agents._diagnosis.attribution.outages import build_request_graph, find_outages
from incident_agents._diagnosis.attribution.trials import list_trials
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH, Finding
from incident_agents._diagnosis.reasons.migrations import describe_migration
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.known_errors import ALL
from incident_agents._diagnosis.workload import Workload
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.kube.mounts import get_sources
from incident_commander._facts.kube.storage import has_claims
from incident_commander._facts.logs.gist import extract_message
from incident_commander.api import kinds
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Certainty, Citation, Explanation

_MAX_NAMES = 3
_MAX_ONSET_SECONDS = 120
"""A release that served for longer before the outage is not worth naming."""
_FIXED_BY_ROLLBACK = frozenset(error.name for error in ALL if error.rollback)


def describe_specifics(case: Case, finding: Finding, explanation: Explanation) -> str:
    """Return what the finding's advice leaves unnamed, or an empty string."""
    workload = case.by_ref.get(str(finding.object))
    if workload is None or case.evidence.pasted:
        return ""
    if finding.cause is Cause.DATABASE_CREDENTIALS_INVALID:
        return _describe_inputs(workload)
    if finding.cause is Cause.HARMFUL_CHANGE and finding.coincides:
        return _describe_named_callee(case, workload, explanation.error)
    if finding.cause is Cause.APP_NOT_ANSWERING:
        return _describe_restart(finding, workload)
    if config_map := finding.facts.get("changedConfigMap"):
        is_named = finding.cause in (Cause.HARMFUL_CHANGE, Cause.CONFIGURATION_CHANGED)
        if is_named or explanation.certainty is Certainty.CONFIRMED:
            return ""
        command = shlex.join(("kubectl", "incident", "changes", f"ConfigMap/{config_map}", "-n", workload.namespace))
        return _add_command(f"also check the recent edit of ConfigMap/{config_map}", command)
    return _describe_rollback(case, finding, workload)


def describe_leads(case: Case, error: Citation | None) -> str:
    """For a failure without a cause, name the dependency in its error, or else the configuration behind that error."""
    pod = case.find(kinds.POD, error.source.namespace, error.source.name) if error else None
    workload = case.workload_of(pod) if pod and not case.evidence.pasted else None
    return (_describe_named_callee(case, workload, error) or _describe_inputs(workload)) if workload else ""


def _describe_inputs(workload: Workload) -> str:
    names = sorted((f"{kind.kind}/{name}" for kind, name in get_sources(workload.object)), reverse=True)
    return f"{workload.short_ref} reads its settings from {format_names(names, _MAX_NAMES)}" if names else ""


def _describe_named_callee(case: Case, workload: Workload, error: Citation | None) -> str:
    words = re.findall(r"[\w/-]+", extract_message(error.value).replace("//", " ")) if error else []
    for ref in sorted(build_request_graph(case).get(workload.ref, ())):
        callee = case.by_ref.get(ref)
        if callee and callee.namespace == workload.namespace and callee.name in words:
            command = shlex.join(("kubectl", "logs", callee.short_ref, "-n", callee.namespace, "--timestamps"))
            return _add_command(f"the error names {callee.short_ref}, so check that it still serves requests", command)
    return ""


def _describe_restart(finding: Finding, workload: Workload) -> str:
    """Give the command for a Deployment's pod that stopped responding for no known reason."""
    facts = finding.facts
    has_reason = finding.quote or finding.depends_on or Remedy.of(facts.get("remedy", "")).error or "avoid" in facts
    if has_reason or workload.kind != "Deployment" or workload.recent_rollout:
        return ""
    command = shlex.join(("kubectl", "rollout", "restart", workload.short_ref, "-n", workload.namespace))
    return _add_command("if the process hangs, save its log and restart it", command)


def _describe_rollback(case: Case, finding: Finding, workload: Workload) -> str:
    """Name the revisions for a known error that a rollback fixes. Give the command only where it is safe."""
    facts, remedy = finding.facts, Remedy.of(finding.facts.get("remedy", ""))
    is_new = facts.get("recentRollout") == facts.get("previousHealthy") == "true"
    if not is_new or remedy.error not in _FIXED_BY_ROLLBACK or remedy.command or list_trials(case):
        return ""
    released_at = (case.now - (workload.rollout_age or timedelta())).timestamp()
    if any(not 0 <= outage.step.first_bad_at - released_at <= _MAX_ONSET_SECONDS for outage in find_outages(case)):
        return ""
    current, previous = facts["currentRevision"], facts["previousRevision"]
    text = f"revision {current} recently replaced the healthy revision {previous}"
    is_stateless = workload.kind == "Deployment" and not has_claims(workload.object)
    if (
        not is_stateless
        or workload.owning_resource
        or "changedSinceStart" in facts
        or describe_migration(case, workload)
    ):
        return text
    undo = ("kubectl", "rollout", "undo", workload.short_ref, "-n", workload.namespace, f"--to-revision={previous}")
    return _add_command(f"{text}, to which you can roll back", shlex.join(undo))


def _add_command(text: str, command: str) -> str:
    """Append the command only if all of it fits."""
    whole = f"{text}: `{command}`"
    return whole if len(whole) <= MAX_FACT_LENGTH else text
