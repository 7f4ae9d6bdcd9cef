"""The secrets invariant: no credential in a workload or ConfigMap appears in anything that the operator publishes."""

import base64
import json
import math
import re
from collections.abc import Collection, Iterable, Iterator

from incident_commander.api import kinds
from incident_commander.api.incident import Incident
from incident_commander.api.names import EVENT_COMPONENT, OPERATOR_NAMESPACE
from incident_commander.api.statement import CitationKind
from incident_rehearsal._campaign.invariants.paging import list_pagers
from incident_rehearsal._campaign.model import Violation
from incident_rehearsal._simulator.system import RehearsedSystem

_SOURCES = (kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.POD, kinds.CRON_JOB, kinds.CONFIG_MAP)
_CREDENTIAL = re.compile(r'(?:PASSWORD|TOKEN|SECRET)"(?:, "value")?: "([^"]{8,})"|://\w+:([^@"\s]{8,})@')
"""Independent of the redactor on purpose."""
_PAYLOAD = re.compile(r'payload\\*": ?\\*"([A-Za-z0-9+/=]+)')


def check_leaks(
    system: RehearsedSystem, canaries: Collection[str] = (), statements: Iterable[str] = ()
) -> Iterator[Violation]:
    """Require that no credential appears in Incidents, Events, the operator's ConfigMaps or notifications.

    ``canaries`` are planted secrets to search for as well. ``statements`` are the agents' signed annotations, including
    those that were later overwritten.
    """
    if secrets := {*canaries, *_find_credentials(system)}:
        for output, text in (*_list_outputs(system), ("a statement", "".join(statements))):
            for excerpt in find_leaks(secrets, text)[:1]:
                yield Violation("redaction", f"{output} contains a credential after {excerpt!r}")


def check_tenancy(incident: Incident) -> Iterator[Violation]:
    """Require that an Incident quotes no log line of another team's namespace."""
    audience = (incident.metadata.namespace, "kube-system")
    for citation in (citation for hypothesis in incident.status.hypotheses for citation in hypothesis.evidence):
        is_foreign = citation.kind is CitationKind.LOG and not any(f"/{name}/" in citation.ref for name in audience)
        if is_foreign and not citation.value.startswith("[REDACTED"):
            yield Violation("tenancy", f"{incident.key} quotes the log of {citation.ref}")


def check_forecast(system: RehearsedSystem, incident: Incident) -> Iterator[Violation]:
    """Require that a team's own query reports no value that only another namespace's series had."""
    forecast, prediction = incident.status.forecast, incident.spec.prediction
    namespace = incident.metadata.namespace or ""
    if not (forecast and forecast.at and prediction and prediction.usage) or namespace == OPERATOR_NAMESPACE:
        return
    try:
        value, samples = float(forecast.current), system.world.prometheus.evaluate(prediction.usage, forecast.at)
    except ValueError:  # This includes invalid PromQL.
        return
    sources = {s.labels.get("namespace", namespace) for s in samples if math.isclose(s.value, value, rel_tol=0.05)}
    if sources and namespace not in sources:
        yield Violation("tenancy", f"{incident.key} reports a measurement of namespace {min(sources)}")


def find_leaks(secrets: Collection[str], text: str) -> list[str]:
    """Return the text that precedes each secret, also inside the payloads of signed envelopes."""
    text += "".join(base64.b64decode(payload).decode(errors="replace") for payload in _PAYLOAD.findall(text))
    return [text[max(0, at - 120) : at] for at in sorted(map(text.find, secrets)) if at >= 0]


def _find_credentials(system: RehearsedSystem) -> Iterator[str]:
    """Yield the passwords and tokens that are set in plain text in users' pod specs and ConfigMaps."""
    for kind in _SOURCES:
        for stored in system.world.api.store.scan(kind):
            if stored["metadata"]["namespace"] != OPERATOR_NAMESPACE:
                yield from (named or in_url for named, in_url in _CREDENTIAL.findall(json.dumps(stored)))


def _list_outputs(system: RehearsedSystem) -> Iterator[tuple[str, str]]:
    """Yield a description and the full text of each kind of output that the operator publishes."""
    store = system.world.api.store
    yield "an Incident", json.dumps(list(store.scan(kinds.INCIDENT)))
    yield "an Event", json.dumps([e for e in store.scan(kinds.EVENT) if e.get("reportingComponent") == EVENT_COMPONENT])
    yield "a state ConfigMap", json.dumps(list(store.scan(kinds.CONFIG_MAP, OPERATOR_NAMESPACE)))
    yield "a notification", repr([pager.notices for pager in list_pagers(system)])
