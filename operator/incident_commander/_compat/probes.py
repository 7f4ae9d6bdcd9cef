"""Deprecated probe helpers that exchange summary clauses instead of typed values."""

from __future__ import annotations

import re

from incident_agents._diagnosis.analysers.running.probe_advice import Endpoint, suggest_probe_fix
from incident_agents._diagnosis.analysers.running.probe_redirects import Redirect, find_probe_redirect
from incident_agents._diagnosis.case import Case
from incident_agents._diagnosis.symptoms.probe_details import FailingProbe

_SCHEMES = {
    "sends HTTPS to a port that serves plain HTTP": "HTTP",
    "sends plain HTTP to a TLS port and gets HTTP 400": "HTTPS",
}


def advise_on_probe(failing: FailingProbe, problem: str, summary: str) -> str:
    """Return advice for the ``problem`` fact and the summary clause ``summary``. Empty if the probe is correct."""
    listening = re.search(r"but the application listens on (\d+)$", summary)
    declared = re.search(r"\(the container and its Service use (\d+(?:, \d+)*)\)", summary)
    endpoint = Endpoint(
        int(listening[1]) if listening else None,
        tuple(map(int, declared[1].split(","))) if declared else (),
        next((scheme for clause, scheme in _SCHEMES.items() if clause in summary), ""),
        Redirect(summary, "is redirected to HTTPS" in summary) if "is redirected" in summary else None,
    )
    return suggest_probe_fix(failing, problem, endpoint)


def describe_redirect(case: Case, failing: FailingProbe) -> str:
    """Return a summary clause describing the probe's redirect, or an empty string if there is none."""
    redirect = find_probe_redirect(case, failing)
    return redirect.description if redirect else ""
