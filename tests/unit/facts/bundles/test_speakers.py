"""Programs often say on which machine they run: of a log that nobody asked for by a command, that is its pod."""

import pytest

from incident_commander._facts.bundles.pasted.paste import build_bundle
from tests.unit.facts.bundles.pastes import NOW

POD = "web-6c9d8f7b5-x2k4j"


@pytest.mark.parametrize(
    ("line", "pod"),
    [
        (f"2026-03-03 11:00:00.950  INFO 1 --- [main] c.a.App : Starting App on {POD} with PID 1 (/app.jar)", POD),
        (f'level=info host_details="(Linux 5.10.0 #1 SMP x86_64 {POD} (none))"', POD),
        (f"   - Local:        http://{POD}:3000", POD),
        (f'{{"name":"shop","hostname":"{POD}","pid":7,"level":50,"msg":"failed"}}', POD),
        ('{"level":"error","msg":"failed","logging_pod":"db-1"}', "db-1"),
        ('{"name":"shop","hostname":"worker-1","pid":7,"level":50,"msg":"failed"}', "unnamed"),
        (f"2026-03-03 11:00:00 ERROR locked by {POD}", "unnamed"),
    ],
)
def test_a_log_names_its_own_pod_and_no_other(line: str, pod: str) -> None:
    (place,) = build_bundle([("paste.txt", f"{line}\n".encode())], NOW).log_places()
    assert place.pod == pod
