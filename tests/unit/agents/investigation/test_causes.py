"""Which causes are kept with a caution, and which shared objects can be one."""

import pytest

from incident_agents._investigation.checks import abridge, check_answer, replay
from incident_agents._investigation.context import list_suspects
from incident_agents._investigation.prompt import Answer
from incident_agents._investigation.shared_links import iter_shared_links
from incident_commander._reporting.formatting.investigation import describe_investigation
from incident_commander.api import kinds
from tests.unit.agents.investigation.harness import ANSWER, CAUSE, READ, ScriptedModel, cite, open_scope, run
from tests.unit.agents.investigation.test_fix_evidence import open_journal
from tests.unit.fixes.journal.test_timeline import WEB, Recorder, data, workload
from tests.unit.reporting.change_queries.test_queries import Server

JOB, BINDING, PRIORITY = "Job/shop/fill", "RoleBinding/shop/web", "PriorityClass/low"
POD_RULE = {"operations": ["CREATE"], "resources": ["pods"]}


def check(ref, change="created", suspects=(), symptom="S1", sentence="It fills Redis."):
    results = {"R0": [{"symptom": "S1", "object": WEB}], "R1": [{"id": "R1.1", "object": ref, "change": change}]}
    cause = {"object": ref, "symptom": symptom, "sentence": sentence}
    answer = Answer.model_validate({"claims": [cite("It changed.", "R1.1")], "cause": cause})
    return check_answer(answer, results, {WEB: ["S1"], JOB: [], BINDING: [], PRIORITY: []}, suspects=suspects)


def test_an_unknown_link_within_the_namespace_is_a_caution():
    checked = check(JOB)
    assert (checked.dropped, checked.cause.caution) == ([], "The cause has no known connection to the symptom.")
    assert check(WEB).cause.caution is None
    assert check(JOB, change="").cause is None


@pytest.mark.parametrize("ref", [BINDING, PRIORITY, "ConfigMap/kube-system/coredns", "Deployment/bank/vault"])
def test_a_shared_object_needs_a_link(ref):
    assert check(ref).cause is None


@pytest.mark.parametrize("ref", [JOB, PRIORITY, "ConfigMap/shop/missing"])
@pytest.mark.parametrize("flaw", [{"change": ""}, {"symptom": "S9"}, {"sentence": "Delete the Job now."}])
def test_a_suspect_of_the_rules_is_never_dropped(ref, flaw):
    cause = check(ref, suspects=[ref], **flaw).cause
    assert (cause.object, bool(cause.caution), "Delete" in cause.text) == (ref, True, False)


async def test_a_suspect_and_its_caution_survive_storage_and_replay(monkeypatch):
    monkeypatch.setattr("incident_agents._investigation.loop.list_suspects", lambda _: [JOB])
    answer = ("answer", ANSWER[1] | {"cause": CAUSE | {"object": "job/fill"}})
    transcript = abridge(await run(await open_scope(), ScriptedModel(READ, answer)))
    assert replay(transcript).investigation.cause == transcript.investigation.cause
    assert "no cited row" in dict(describe_investigation(transcript.investigation))["Caution"]


async def test_the_suspects_are_those_of_the_namespace():
    assert all("bank" not in ref for ref in list_suspects(await open_scope()))


async def test_the_shared_objects_that_a_workload_uses_are_linked_to_it():
    shop = Server()
    shop.put(kinds.DEPLOYMENT, "web", workload("web"))
    for value in (30, 77):
        shop.put(kinds.CONFIG_MAP, "coredns", data(ttl=value), namespace="kube-system")
        for name, rule in (("pods", POD_RULE), ("other", POD_RULE | {"resources": ["secrets"]})):
            shop.put(kinds.MUTATING_WEBHOOK, name, {"webhooks": [{"rules": [rule], "timeoutSeconds": value}]})
    for name, account in (("web", "web"), ("other", "other")):
        subject = {"kind": "ServiceAccount", "name": account, "namespace": "shop"}
        shop.put(kinds.CLUSTER_ROLE_BINDING, name, {"subjects": [subject]})
        Recorder.delete(shop, kinds.CLUSTER_ROLE_BINDING, name)
    linked = {"ConfigMap/kube-system/coredns", "MutatingWebhookConfiguration/pods", "ClusterRoleBinding/web"}
    assert set(iter_shared_links(await open_journal(shop))) == {(WEB, ref) for ref in linked}
