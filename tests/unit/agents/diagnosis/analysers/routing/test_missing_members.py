"""A StatefulSet was scaled down, and a caller still asks for the pods that went."""

import pytest

from incident_commander.api.causes import Cause
from tests.unit.agents.diagnosis.analysers.routing.test_ready_callees import not_ready
from tests.unit.agents.diagnosis.builders import event, log, meta, template
from tests.unit.agents.diagnosis.shop import shop


@pytest.mark.parametrize(("replicas", "blamed"), [(1, True), (3, False)])
def test_it_is_to_get_them_back_and_the_caller_is_not_restarted(replicas, blamed):
    made = shop()
    not_ready(made)
    spec = {"replicas": replicas, "template": template("kv")}
    store = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": meta("kv"), "spec": spec}
    made.more += [store, event(store, "SuccessfulDelete", "delete Pod kv-2 in StatefulSet kv successful")]
    made.logs = [log(made.pods["web"], *["ERROR no quorum; silent are kv-1.kv and kv-2.kv"] * 5)]
    top = made.diagnose().hypotheses[0]
    assert (top.cause is Cause.DEPENDENCY_DOWN and "--replicas=3" in top.facts.get("remedy", "")) is blamed


@pytest.mark.parametrize(
    ("replicas", "start", "is_expected"), [(2, 0, False), (3, 0, True), (2, 1, True), (2, 3, False)]
)
def test_the_name_of_a_removed_member_is_no_dns_failure(replicas, start, is_expected):
    made = shop()
    spec = {"replicas": replicas, "ordinals": {"start": start}, "serviceName": "peers", "template": template("kv")}
    store = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": meta("kv"), "spec": spec}
    service = {"apiVersion": "v1", "kind": "Service", "metadata": meta("peers"), "spec": {"clusterIP": "None"}}
    made.more += [store, service, event(store, "SuccessfulDelete", "delete Pod kv-2 in StatefulSet kv successful")]
    made.logs = [log(made.pods["web"], *["WARN dial tcp: lookup kv-2.peers on 10.96.0.10:53: no such host"] * 5)]
    causes = {hypothesis.cause for hypothesis in made.diagnose().hypotheses}
    assert (Cause.DNS_RESOLUTION_FAILURE in causes) is is_expected
