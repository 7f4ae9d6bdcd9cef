"""The task that selects an existing workload for an alert without a target."""

import re
from collections.abc import Iterable, Sequence

from incident_commander._facts.workloads.health import WorkloadHealth
from incident_commander._reporting.llm.facts import UNTRUSTED, as_json, sanitise_text
from incident_commander._reporting.llm.inquiry import Inquiry, InquiryContext, ValidatedResponse
from incident_commander._reporting.llm.task import Shape, Task
from incident_commander.api import kinds
from incident_commander.api.explanation import MAX_CHOICES, Guess
from incident_commander.api.incident import Incident, Phase
from incident_commander.api.meta import TargetRef

WORKLOADS = (kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET, kinds.CRON_JOB)
_KINDS = {kind.kind: kind for kind in WORKLOADS}
_WORD = re.compile(r"[A-Z]?[a-z]{2,}|[A-Z]{3,}|[0-9]+")


class Pick(Shape):
    """The number of the selected workload, or 0 for none."""

    workload: int


CLASSIFY = Task(
    name="classify",
    version=1,
    system=f"""\
An alert of a Kubernetes cluster does not name the workload that it is about. Pick it from a list.

The message holds JSON between <evidence> and </evidence>: the alerts, and the numbered workloads that exist.
{UNTRUSTED}
Answer with the number of the one workload that the alerts are about, or with 0 where they do not tell, or tell of
several.
""",
    response_type=Pick,
    max_tokens=50,
    seconds=15,
)


def rank_candidates(incident: Incident, workloads: Iterable[TargetRef]) -> list[TargetRef]:
    """Return the workloads that the model may choose as the target, ranked by terms shared with the alerts."""
    alert_terms = _tokenise(" ".join(_format_alerts(incident)))
    overlap = {ref: len(alert_terms & _tokenise(ref.name)) for ref in workloads}
    return sorted(overlap, key=lambda ref: (-overlap[ref], str(ref)))[:MAX_CHOICES]


def parse_workload(choice: str) -> TargetRef:
    """Parse a recorded choice such as ``Deployment/shop/web``."""
    kind, namespace, name = choice.split("/")
    return TargetRef(api_version=_KINDS[kind].api_version, kind=kind, namespace=namespace, name=name)


def confirm_choice(guess: Guess, health: WorkloadHealth) -> ValidatedResponse:
    """Accept the model's choice only if the health rules find that workload unhealthy."""
    finding = sanitise_text(f"{health.reason}: {health.message}")
    if health.healthy is not False:
        return ValidatedResponse(dropped=[f"the rules find nothing wrong with it ({finding}): {guess.target}"])
    return ValidatedResponse({"guess": guess.model_copy(update={"finding": finding})}, used=1)


def _tokenise(text: str) -> set[str]:
    return {word.lower() for word in _WORD.findall(text)}


def _format_alerts(incident: Incident) -> list[str]:
    texts = [incident.spec.description] if incident.spec.description else []
    for alert in incident.spec.alerts[:5]:
        attributes = {**alert.labels, **alert.annotations}
        texts.append("; ".join(f"{name}={text}" for name, text in attributes.items()))
    return [sanitise_text(text) for text in texts]


def _is_applicable(incident: Incident, _: InquiryContext) -> bool:
    """Return True if the Incident was escalated without a known target."""
    seen = incident.status.assessment.target if incident.status.assessment is not None else None
    return incident.status.phase is Phase.ESCALATED and incident.spec.target_ref is None and seen is None


def _build_evidence(incident: Incident, context: InquiryContext) -> str:
    """Return the alerts and numbered candidate workloads as JSON for the prompt; empty without candidates."""
    choices: Sequence[TargetRef] = context.workloads
    if not choices:
        return ""
    workloads = [{"number": number, "workload": str(ref)} for number, ref in enumerate(choices, 1)]
    return as_json({"alerts": _format_alerts(incident), "workloads": workloads})


def _validate_response(response: Pick, _: str, __: Incident, context: InquiryContext) -> ValidatedResponse:
    """Accept the model's choice of workload only if it is a listed candidate. Number 0 means no choice."""
    if response.workload == 0:
        return ValidatedResponse()
    if not 1 <= response.workload <= len(context.workloads):
        return ValidatedResponse(dropped=[f"is not on the list: {response.workload}"])
    return ValidatedResponse({"guess": Guess(target=context.workloads[response.workload - 1], finding="")}, used=1)


CLASSIFICATION = Inquiry(CLASSIFY, _is_applicable, _build_evidence, _validate_response)
