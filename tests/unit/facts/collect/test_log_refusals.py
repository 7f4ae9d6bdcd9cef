"""That a log could not be read is said once for all of a node, without addresses; what never was is not missing."""

import pytest

from incident_commander._facts.collect.log_refusals import never_started, normalise_log_error

POD = "web-6d4b75cb6d-abcde"
ASKED = f"no log of shop/{POD}/web: GET /api/v1/namespaces/shop/pods/{POD}/log: "
URL = f'Get "https://10.0.0.5:10250/containerLogs/shop/{POD}/web?limitBytes=9&tailLines=200'


@pytest.mark.parametrize(
    ("refusal", "words"),
    [
        (
            f'{ASKED}500 InternalError: {URL}": dial tcp 10.0.0.5:10250: connect: connection refused',
            "cannot fetch logs from node 10.0.0.5: connection refused",
        ),
        (
            f"{ASKED}500 Unknown: Get https://worker-1:10250/containerLogs/a/b/c: remote error: tls: internal error",
            "cannot fetch logs from node worker-1: remote error: tls: internal error",
        ),
        (f'{ASKED}404 NotFound: pods "{POD}" not found', f'pods "{POD}" not found'),
        ("not in the bundle", "not in the bundle"),
    ],
)
def test_it_is_said_without_addresses(refusal: str, words: str) -> None:
    assert normalise_log_error(refusal) == words


@pytest.mark.parametrize(
    ("refusal", "never_began"),
    [
        (f'container "web" in pod "{POD}" is waiting to start: trying and failing to pull image', True),
        (f'previous terminated container "web" in pod "{POD}" not found', True),
        (f'container "web" in pod "{POD}" is terminated', False),
    ],
)
def test_a_run_that_never_began_wrote_nothing(refusal: str, never_began: bool) -> None:
    assert never_started(f"{ASKED}400 BadRequest: {refusal}") is never_began
