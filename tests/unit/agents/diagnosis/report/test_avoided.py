"""What not to do is told beside what to do, and never against it."""

import pytest

from incident_agents._diagnosis.report.people import get_avoid_advice
from incident_commander.api.causes import Cause
from incident_commander.api.statement import Hypothesis


@pytest.mark.parametrize(
    ("cause", "remedy", "warning"),
    [
        (Cause.TLS_CERTIFICATE_INVALID, "Have it renewed.", "disabling certificate verification"),
        (Cause.TLS_CERTIFICATE_INVALID, "Start it with --kubelet-insecure-tls.", ""),
        (Cause.NODE_NOT_READY, "Restart its kubelet.", "force-deleting the node's pods"),
        (Cause.ADMISSION_REFUSED, "Mend the Service of the webhook.", "deleting running pods"),
        (Cause.CONFIGURATION_CHANGED, "Correct ConfigMap settings.", "a rollback of the workload"),
        (Cause.MEMORY_LIMIT_TOO_LOW, "Delete the pod.", ""),
    ],
)
def test_the_warning_of_a_cause_stays_beside_a_remedy_that_is_known_not_to_contradict_it(cause, remedy, warning):
    found = Hypothesis(cause=cause, confidence=80, summary="so", facts={"remedy": remedy})
    assert get_avoid_advice(found).partition(":")[0] == warning
