"""The separate parts of a hypothesis, from which an escalation is built. No decision reads them."""

from collections.abc import Mapping, Sequence

from incident_agents._diagnosis.attribution.outages import Outage, build_request_graph, find_outages, list_dependants
from incident_agents._diagnosis.attribution.stage import describe_lead, list_extent
from incident_agents._diagnosis.attribution.traffic import find_traffic_change
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.complaints.lead import Lead, quote_message
from incident_agents._diagnosis.finding import Finding
from incident_agents._diagnosis.localise.ranking import localise
from incident_agents._diagnosis.markup import Advice
from incident_agents._diagnosis.onset import list_preceding_changes
from incident_agents._diagnosis.remedy import Remedy
from incident_agents._diagnosis.symptoms.failure_rate import find_failure_origin
from incident_agents._diagnosis.topology.calls import transitive_callees
from incident_commander._facts.collect.gaps import format_names
from incident_commander._facts.logs.gist import extract_message
from incident_commander._facts.metrics.symptoms.symptom import Quantity
from incident_commander._facts.snapshot import citing
from incident_commander._facts.text.phrases import shorten_clauses
from incident_commander._fixes.planning.change_steps import NEXT_REMEDY
from incident_commander._reporting.formatting.citations import quote_error
from incident_commander.api.causes import Cause
from incident_commander.api.certainty import list_cause_sentences, read_brief
from incident_commander.api.statement import LOCALISER, MAX_BRIEF_ITEMS, Brief, CitationKind, Hypothesis

_MAX_CALLERS = 3
_ADVICE_FACTS = ("remedy", "lasting", NEXT_REMEDY)
_TRAFFIC_ADVICE = "find out where the new traffic comes from, and add replicas if it is legitimate"
_FAILURES = {
    Quantity.ERROR_RATIO: "requests to {} fail:",
    Quantity.SLOW_RATIO: "requests to {} are slow:",
    Quantity.LATENCY: "requests to {} are slow:",
}


def build_brief(case: Case, finding: Finding) -> Brief | None:
    """Return the parts of a finding with a cause, or None if its summary is all that is known."""
    outage = _find_cited_outage(case, finding)
    command = citing.redact_and_truncate(Remedy.of(finding.facts.get("remedy", "")).command, 1024)
    whole = [finding.explanation or finding.summary]
    sentences = list(finding.sentences or whole)
    for line in (cited.value for cited in finding.evidence if cited.kind is CitationKind.LOG and cited.value):
        sentences = [text.replace(line, extract_message(line, len(line))) for text in sentences]  # No timestamp.
    if not (outage or finding.explanation or sentences != whole or command):
        return None
    brief = _assemble(case, outage, finding.explanation, sentences if sentences != whole else ())
    return brief.model_copy(update={"command": command or None, "suspect": finding.damaged})


def extract_commands(facts: Mapping[str, str], brief: Brief | None) -> tuple[dict[str, str], Brief | None]:
    """Return the facts as plain, redacted text, and the brief with the commands that their advice marks."""
    advice = {name: Advice.parse(text) for name, text in facts.items() if name in _ADVICE_FACTS}
    plain = {
        name: citing.redact_and_truncate(advice[name].text if name in advice else text, 256)
        for name, text in facts.items()
    }
    # A command that redaction has changed is not recorded, because it contains what was removed.
    commands = [command for name, parts in advice.items() for command in parts.commands if command in plain[name]]
    if not commands:
        return plain, brief
    placeholders = [name for parts in advice.values() for name in parts.placeholders]
    update = {"commands": commands[:MAX_BRIEF_ITEMS], "placeholders": placeholders[:MAX_BRIEF_ITEMS] or None}
    return plain, (brief or Brief()).model_copy(update=update)


def append_note(hypothesis: Hypothesis, note: str) -> Hypothesis:
    """Append a note to the summary, and to the sentences of a page."""
    note, brief = citing.redact_and_truncate(note, 512), read_brief(hypothesis)
    is_without_leads = hypothesis.cause is Cause.UNKNOWN and hypothesis.brief and not brief.cause
    sentences = [] if is_without_leads else list_cause_sentences(hypothesis)[: MAX_BRIEF_ITEMS - 1]
    summary = f"{citing.redact_and_truncate(hypothesis.summary, 1022 - len(note))}; {note}"
    brief = brief.model_copy(update={"sentences": [*sentences, note]})
    return hypothesis.model_copy(update={"summary": summary, "brief": brief})


def build_unknown_brief(case: Case, unknown: Finding, lead: Lead | None, observation: str) -> Brief:
    """Return the leads for a failure without a cause, recent changes first."""
    outage, origin = _find_cited_outage(case, unknown), find_failure_origin(case)
    leads = [*list_preceding_changes(case), describe_lead(case, outage) if outage else observation]
    suspect, advice = unknown.object, _TRAFFIC_ADVICE if outage and find_traffic_change(outage) else ""
    if unknown.analyser == LOCALISER:
        located = localise(case)[0]
        if outage is None or outage.workload.ref != located.workload.ref:
            shifts = [shift for shift in located.changes if shift.signal.quantity.source != "logs"]
            detail = f", where {shifts[0].describe()}" if shifts else ""
            leads.append(f"the problem begins at {located.workload.ref}{detail}")
    elif origin is not None and origin[0].ref != str(suspect):
        suspect = origin[0].target
        leads.append(f"the errors begin at {suspect}")
    if lead is not None:
        source = lead.error.subject or suspect
        leads.append(f"{source or 'it'} reports {quote_error(lead.error.citation)}")
        if lead.remedy != quote_message(lead.error.message):
            advice = unknown.facts.get("remedy", advice)
        suspect = suspect if unknown.analyser == LOCALISER else source
    sentences, advice = [text for text in leads if text], Advice.parse(advice).text
    brief = _assemble(case, outage, "; ".join(sentences), sentences if sentences[1:] else ())
    return brief.model_copy(update={"suspect": suspect, "advice": citing.redact_and_truncate(advice, 256)})


def _find_cited_outage(case: Case, finding: Finding) -> Outage | None:
    return next((outage for outage in find_outages(case) if outage.cite() in finding.evidence), None)


def _assemble(case: Case, outage: Outage | None, cause: str, sentences: Sequence[str]) -> Brief:
    symptom = shorten_clauses(_describe_symptom(case, outage), 255) if outage else ""
    cause, *parts = (citing.redact_and_truncate(text, 1024) for text in (cause, *sentences[:MAX_BRIEF_ITEMS]))
    return Brief(symptom=citing.redact_and_truncate(symptom, 256), cause=cause, sentences=parts or None)


def _describe_symptom(case: Case, outage: Outage) -> str:
    """State whose requests fail, by how much, which of them, and which workloads make them."""
    workload, symptom = outage.workload, outage.symptom
    is_down = outage.forwarded is None and not workload.ready  # Its failures may show only as timeouts.
    quantity = Quantity.ERROR_RATIO if is_down and symptom.quantity in _FAILURES else symptom.quantity
    failure = _FAILURES.get(quantity, "at {},").format(outage.location)
    # A backend that knows its public URL seems to call its proxy, so calls in both directions show no dependant.
    callees = transitive_callees(build_request_graph(case), workload.ref)
    refs = list_dependants(case, frozenset({workload.ref})) - callees - {workload.ref}
    callers = sorted(w.ref for w in case.workloads if w.ref in refs and w.namespace == workload.namespace)
    dependants = f"it serves {format_names(callers, _MAX_CALLERS)}" if callers else ""
    return "; ".join(filter(None, (f"{failure} {symptom.describe()}", *list_extent(outage), dependants)))
