"""MTU mismatches in pasted ping output."""

from incident_commander._facts.snapshot.evidence import Note
from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.shop import shop
from tests.unit.released.detectors.calling import detect


def test_only_large_pings_are_lost() -> None:
    lines = (
        "# node-b",
        "$ ping -c 3 -M do -s 1372 10.0.0.1",
        "3 packets transmitted, 3 received, 0% packet loss",
        "$ ping -c 3 -M do -s 1472 10.0.0.1",
        "3 packets transmitted, 0 received, 100% packet loss",
    )
    (finding,) = detect("infrastructure.packet_sizes:too_large", shop().evidence(notes=[Note("pings", lines)]))
    assert (finding.cause, str(finding.object)) == (Cause.PACKET_LOSS, "Node/node-b")
    assert "to 1400" in finding.facts["remedy"]
