"""The pod template that the operator expects after a Helm rollback."""

from types import SimpleNamespace

import pytest

from incident_commander._facts.kube.revisions import RESTART_ANNOTATIONS
from incident_commander._fixes.actions.delegated.helm import _predict_template


@pytest.mark.parametrize("mark", sorted(RESTART_ANNOTATIONS))
def test_the_mark_of_a_later_restart_stays(mark):
    spec = {"containers": [{"name": "app"}]}
    earlier = {"metadata": {"annotations": {"checksum/secret": "good"}}, "spec": spec}
    live = {"metadata": {"annotations": {"checksum/secret": "bad", mark: "09:00"}}, "spec": spec}
    expected = _predict_template(live, SimpleNamespace(template=earlier))
    assert expected["metadata"]["annotations"] == {"checksum/secret": "good", mark: "09:00"}
