"""Fields that were asked for one by one, or left by grep, are read as parts of their objects."""

import pytest

from incident_commander._core.ports import Object
from incident_commander._facts.bundles.pasted.resources import resolve_kind
from incident_commander.api import kinds
from tests.unit.facts.bundles.pastes import objects, only

POD = "$ kubectl get pod web-0\nNAME    READY   STATUS    RESTARTS   AGE\nweb-0   1/2     Running   0          9m\n"
STATES = (
    """$ kubectl get pod web-0 -o jsonpath='{range .status.containerStatuses[*]}{.name}{"\\t"}{.state}{"\\n"}{end}'\n"""
)


def custom(text: str, word: str = "certificates") -> list[Object]:
    kind = resolve_kind(word)
    assert kind is not None
    return objects(text, kind)


@pytest.mark.parametrize(
    "text",
    [
        """-o jsonpath='{.spec}'\n{"secretName":"tls","issuerRef":{"name":"ca"}}""",
        """-ojsonpath='{.spec}' | jq\n{\n  "secretName": "tls",\n  "issuerRef": {\n    "name": "ca"\n  }\n}""",
        "-o=jsonpath={.spec}\nmap[issuerRef:map[name:ca] secretName:tls]\n\nany idea?",
        """-o jsonpath='{.spec.secretName}{"\\n"}{.spec.issuerRef.name}{"\\n"}'\ntls\nca""",
        "-o jsonpath='secret {.spec.secretName} by {.spec.issuerRef.name}'\nsecret tls by ca",
        "-o custom-columns=S:.spec.secretName,I:.spec.issuerRef.name,X:.spec.x\nS     I    X\ntls   ca   <none>",
    ],
)
def test_the_command_says_which_fields_are_printed(text: str) -> None:
    (found,) = custom(f"$ kubectl -n shop get certificate web {text}\n")
    assert found["metadata"] == {"namespace": "shop", "name": "web"}
    assert found["spec"] == {"secretName": "tls", "issuerRef": {"name": "ca"}}


@pytest.mark.parametrize(
    "text",
    [
        "-o custom-columns=NAME:.metadata.name,S:.spec.secretName\nNAME   S\na      one\nb      two",
        """-o jsonpath='{range .items[*]}{.metadata.name}{"\\t"}{.spec.secretName}{"\\n"}{end}'\na\tone\nb    two""",
    ],
)
def test_each_line_of_a_list_is_an_object(text: str) -> None:
    found = custom(f"$ kubectl get certificates {text}\n")
    assert [(one["metadata"]["name"], one["spec"]["secretName"]) for one in found] == [("a", "one"), ("b", "two")]


def test_the_containers_that_a_table_counts_get_their_names_and_states() -> None:
    pod = only(POD + STATES + 'app\t{"terminated":{"exitCode":0}}\nproxy\t{"running":{"startedAt":""}}\n', kinds.POD)
    assert [one["name"] for one in pod["spec"]["containers"]] == ["app", "proxy"]
    assert [(one["ready"], *one["state"]) for one in pod["status"]["containerStatuses"]] == [
        (False, "terminated"),
        (True, "running"),
    ]


def test_one_field_makes_no_service_which_would_seem_to_lack_all_others() -> None:
    assert objects(POD + "$ kubectl get svc web -o jsonpath='{.spec.type}'\nClusterIP\n", kinds.SERVICE) == []


@pytest.mark.parametrize(
    "text",
    [
        "-o jsonpath='{.spec.secretName}'\nError from server (NotFound): certificates \"web\" not found",
        "-o jsonpath='{.spec.secretName}{.spec.commonName}'\ntlsweb",
        "-o jsonpath='{.spec.dnsNames[2]}'\nweb.example",
    ],
)
def test_what_cannot_be_told_its_place_is_no_field(text: str) -> None:
    assert custom(f"{POD}$ kubectl get certificate web {text}\n") == []


def test_a_value_that_is_nested_without_end_is_left_out() -> None:
    (found,) = custom("$ kubectl get certificate web -o jsonpath='{.spec}'\n" + "map[a:" * 3000)
    assert not found.get("spec")


def test_conditions_that_grep_left_are_those_of_the_resource_that_was_described() -> None:
    text = """\
$ kubectl describe certificate web | grep -B3 'Type:'
    Message:               the issuer is gone
    Reason:                Failed
    Status:                False
    Type:                  Ready
"""
    (found,) = custom(text)
    assert found["status"]["conditions"] == [
        {"message": "the issuer is gone", "reason": "Failed", "status": "False", "type": "Ready"}
    ]


def test_the_last_state_that_grep_left_is_that_of_the_pod_that_was_described() -> None:
    text = """\
$ kubectl describe pod web-0 | grep -A2 'Last State'
    Last State:     Terminated
      Reason:       OOMKilled
      Exit Code:    137
"""
    (status,) = only(text, kinds.POD)["status"]["containerStatuses"]
    assert status["lastState"] == {"terminated": {"reason": "OOMKilled", "exitCode": 137}}
