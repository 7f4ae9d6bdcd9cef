"""What a command was refused for, and whose matter that is."""

import pytest

from tests.unit.agents.diagnosis.pasted.test_pasted_troubles import first

DRAIN = """\
$ kubectl drain node-a
error when evicting pods/"db-0" -n "shop" (will retry after 5s): Cannot evict pod as it would violate the pod's \
disruption budget.
$ kubectl get pdb -n shop
NAME     MIN AVAILABLE   MAX UNAVAILABLE   ALLOWED DISRUPTIONS   AGE
quorum   2               N/A               0                     9d
web      1               N/A               {spare}                     9d
"""


@pytest.mark.parametrize(("spare", "about"), [(2, "PodDisruptionBudget/shop/quorum"), (0, "Pod/shop/db-0")])
def test_the_only_budget_that_spares_no_pod_is_the_one_that_refuses_an_eviction(spare: int, about: str) -> None:
    assert str(first(DRAIN.format(spare=spare)).object) == about
