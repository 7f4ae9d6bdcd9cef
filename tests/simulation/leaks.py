"""The secrets invariant: no credential in a workload or ConfigMap appears in anything that the operator publishes."""

from __future__ import annotations

import base64
import json
import re
from collections.abc import Collection, Iterator

from incident_commander.api import kinds
from incident_commander.api.names import EVENT_COMPONENT, OPERATOR_NAMESPACE
from incident_rehearsal.system import RehearsedSystem

_SOURCES = (kinds.REPLICA_SET, kinds.CONTROLLER_REVISION, kinds.POD, kinds.CRON_JOB, kinds.CONFIG_MAP)
_CREDENTIAL = re.compile(r'(?:PASSWORD|TOKEN|SECRET)"(?:, "value")?: "([^"]{8,})"|://\w+:([^@"\s]{8,})@')
"""Independent of the redactor on purpose."""
_PAYLOAD = re.compile(r'payload\\*": ?\\*"([A-Za-z0-9+/=]+)')


def assert_no_leaks(system: RehearsedSystem, canaries: Collection[str] = ()) -> None:
    """Fail if stored output contains a canary, or a credential that is configured in the cluster."""
    secrets = {*canaries, *_find_credentials(system)}
    for output, text in _list_stored_outputs(system) if secrets else ():
        assert_absent(secrets, output, text)


def assert_absent(secrets: Collection[str], output: str, text: str) -> None:
    """Search the text and the payloads of the signed envelopes in it."""
    text += "".join(base64.b64decode(payload).decode(errors="replace") for payload in _PAYLOAD.findall(text))
    leaks = [text[max(0, at - 120) : at + 40] for secret in secrets if (at := text.find(secret)) >= 0]
    assert not leaks, f"{output} leaks: {leaks}"


def _find_credentials(system: RehearsedSystem) -> Iterator[str]:
    for kind in _SOURCES:
        for stored in system.world.api.store.scan(kind):
            if stored["metadata"]["namespace"] != OPERATOR_NAMESPACE:
                yield from (named or in_url for named, in_url in _CREDENTIAL.findall(json.dumps(stored)))


def _list_stored_outputs(system: RehearsedSystem) -> Iterator[tuple[str, str]]:
    store = system.world.api.store
    yield "an Incident", json.dumps(list(store.scan(kinds.INCIDENT)))
    yield "an Event", json.dumps([e for e in store.scan(kinds.EVENT) if e.get("reportingComponent") == EVENT_COMPONENT])
    yield "a state ConfigMap", json.dumps(list(store.scan(kinds.CONFIG_MAP, OPERATOR_NAMESPACE)))
