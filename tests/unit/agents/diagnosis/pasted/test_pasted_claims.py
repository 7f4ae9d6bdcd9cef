"""Tables do not show which pod mounts a claim."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.pasted.test_pasted_pods import diagnosed


def waiting(*claims: str) -> str:
    rows = [("Warning", "FailedScheduling", "pod/till-5f6b8d7c9d-q7wzn", f"0/2 nodes are available: {UNBOUND}")]
    rows += [("Normal", "FailedBinding", f"persistentvolumeclaim/{claim}", CLASSLESS) for claim in claims]
    events = "".join(f"{'30s':<12}{type_:<10}{why:<20}{of:<40}{said}\n" for type_, why, of, said in rows)
    return f"$ kubectl get events\nLAST SEEN   {'TYPE':<10}{'REASON':<20}{'OBJECT':<40}MESSAGE\n{events}"


UNBOUND = "pod has unbound immediate PersistentVolumeClaims."
CLASSLESS = "no persistent volumes available for this claim and no storage class is set"


@pytest.mark.parametrize("claims", [("receipts",), ("till-data", "other")])
def test_a_pod_waits_for_the_only_pending_claim_or_the_one_of_its_name(claims: tuple[str, ...]) -> None:
    found = diagnosed(waiting(*claims)).hypotheses[0]
    assert (found.cause, found.facts["claim"]) == (Cause.VOLUME_CLAIM_PENDING, claims[0])
    assert found.facts["dependent"] == "Deployment/till"
    assert "storageClassName" in found.facts["remedy"]


def test_of_several_claims_with_other_names_none_is_taken_for_the_pods() -> None:
    found = diagnosed(waiting("receipts", "other")).hypotheses
    assert not any("dependent" in one.facts for one in found if one.cause is Cause.VOLUME_CLAIM_PENDING)
