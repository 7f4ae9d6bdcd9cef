"""The investigator and the log store."""

import pytest

from charts.helm import HelmError
from incident_commander._processes.runtime.log_store import parse_log_store
from tests.chart.test_console import read_env, render

MODEL = "type=bedrock region=eu-west-1 credentialsFile.name=aws credentialsFile.key=credentials"


@pytest.mark.parametrize("proposes", [False, True])
def test_the_investigator_can_neither_change_workloads_nor_sign(proposes):
    model = [f"languageModels.models.aws.{option}" for option in MODEL.split()]
    model += ["investigator.proposeFixes=true"] * proposes
    manifests = render("investigator.enabled=true", "logStore.type=loki,logStore.url=http://loki:3100", *model)
    roles = [
        m["roleRef"] for m in manifests.values() if any(s["name"] == "investigator" for s in m.get("subjects", ()))
    ]
    rules = [rule for role in roles for rule in manifests[f"{role['kind']}/{role['name']}"]["rules"]]
    written = {name for rule in rules if {*rule["verbs"]} - {"get", "list", "watch"} for name in rule["resources"]}
    assert written == {"tokenreviews", "subjectaccessreviews", *["fixproposals"] * proposes}
    readable = {name for rule in rules if "list" in rule["verbs"] for name in rule["resources"]}
    shared = manifests["ClusterRole/incident-commander-agent"]["rules"]
    evidence = [rule for rule in shared if "list" in rule["verbs"] and rule["apiGroups"] != ["incidentcommander.io"]]
    assert {name for rule in evidence for name in rule["resources"]} <= readable
    admission = manifests["ValidatingAdmissionPolicy/fix-proposals.incidentcommander.io"]
    assert ("|investigator|" in str(admission)) != proposes
    for name in ("coordinator", "investigator"):
        assert (
            read_env(manifests[f"Deployment/{name}"])["INCIDENT_COMMANDER_INVESTIGATOR_PROPOSES"]
            == str(proposes).lower()
        )
    assert not any("secrets" in rule["resources"] for rule in rules)
    volumes = manifests["Deployment/investigator"]["spec"]["template"]["spec"]["volumes"]
    assert {volume["name"] for volume in volumes} == {"tmp", "language-models", "log-store"}
    for caller in ("console", "coordinator"):
        assert read_env(manifests[f"Deployment/{caller}"])["INCIDENT_COMMANDER_INVESTIGATOR_URL"]
    assert "credentialsFile" not in str(manifests["Deployment/console"])
    assert "investigator" in str(manifests["NetworkPolicy/investigator-models"]["spec"]["podSelector"])
    assert "coordinator" in str(manifests["NetworkPolicy/language-models"]["spec"]["podSelector"])
    assert parse_log_store(manifests["ConfigMap/log-store"]["data"]["store.yaml"])


def test_the_investigator_needs_a_model():
    with pytest.raises(HelmError, match="requires languageModels"):
        render("investigator.enabled=true")


def test_a_second_opinion_is_opt_in_and_needs_automatic_investigations():
    values = ["investigator.enabled=true", *(f"languageModels.models.aws.{option}" for option in MODEL.split())]
    for extra, expected in (([], "false"), (["investigator.secondOpinion=true"], "true")):
        env = read_env(render(*values, *extra)["Deployment/coordinator"])
        assert env["INCIDENT_COMMANDER_INVESTIGATOR_SECOND_OPINION"] == expected
    with pytest.raises(HelmError, match="secondOpinion requires"):
        render(*values, "investigator.secondOpinion=true,investigator.automatic=false")


def test_reading_shared_objects_is_opt_in_and_adds_no_permission():
    values = ["investigator.enabled=true", *(f"languageModels.models.aws.{option}" for option in MODEL.split())]
    before, after = render(*values), render(*values, "investigator.readSharedObjects=true")
    setting = "INCIDENT_COMMANDER_INVESTIGATOR_READS_SHARED"
    assert [read_env(m["Deployment/investigator"])[setting] for m in (before, after)] == ["false", "true"]
    assert [name for name in after if "Role" in name and after[name] != before.get(name)] == []


def test_proposing_needs_the_features_that_it_builds_on():
    with pytest.raises(HelmError, match="proposeFixes requires"):
        render("investigator.proposeFixes=true")
