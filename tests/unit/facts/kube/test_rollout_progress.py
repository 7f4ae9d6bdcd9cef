"""Whether a workload's status shows a finished rollout."""

import pytest

from incident_commander._facts.kube.rollouts import is_fully_rolled_out
from incident_commander.api import kinds

REPLICAS = ("replicas", "updatedReplicas", "availableReplicas")
DAEMONS = ("currentNumberScheduled", "updatedNumberScheduled", "numberAvailable")


@pytest.mark.parametrize("kind", [kinds.DEPLOYMENT, kinds.STATEFUL_SET, kinds.DAEMON_SET])
@pytest.mark.parametrize(
    ("desired", "counts", "observed", "expected"),
    [
        pytest.param(2, (2, 2, 2), 7, True, id="complete"),
        pytest.param(0, (0, 0, 0), 7, True, id="scaled to zero"),
        pytest.param(2, (0, 0, 0), 7, False, id="pods refused by a quota"),
        pytest.param(2, (2, 2, 2), 6, False, id="status of the previous spec"),
        pytest.param(2, (2, 2, 2), None, False, id="abridged status"),
        pytest.param(2, (3, 2, 2), 7, False, id="old pod remains"),
        pytest.param(2, (2, 1, 2), 7, False, id="partitioned"),
        pytest.param(2, (2, 2, 1), 7, False, id="unavailable pod"),
    ],
)
def test_a_full_rollout_needs_every_desired_pod_of_the_current_spec(kind, desired, counts, observed, expected):
    status = dict(zip(DAEMONS if kind == kinds.DAEMON_SET else REPLICAS, counts, strict=True))
    status |= {"observedGeneration": observed, "desiredNumberScheduled": desired}
    workload = kind.body(metadata={"generation": 7}, spec={"replicas": desired}, status=status)
    assert is_fully_rolled_out(workload) is expected
