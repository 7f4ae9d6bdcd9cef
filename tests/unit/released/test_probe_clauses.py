"""The released probe helpers still exchange summary clauses."""

from types import SimpleNamespace

import pytest

from incident_commander._compat.probes import advise_on_probe, describe_redirect

FAILING = SimpleNamespace(
    container=SimpleNamespace(name="app"),
    probe="readiness",
    spec={"httpGet": {"port": 80}},
    message='Get "https://web"',
)


@pytest.mark.parametrize(
    ("problem", "clause", "advice"),
    [
        ("Port", "checks port 80, but the application listens on 81", "Use port 81 instead of 80"),
        ("Port", "(the container and its Service use 81, 82)", "at port 81, 82 instead"),
        ("Protocol", "sends HTTPS to a port that serves plain HTTP", "scheme: HTTP in"),
    ],
)
def test_a_clause_selects_its_advice(problem, clause, advice):
    assert advice in advise_on_probe(FAILING, problem, clause)


def test_a_described_redirect_selects_its_advice():
    assert "X-Forwarded-Proto" in advise_on_probe(FAILING, "Path", describe_redirect(None, FAILING))
