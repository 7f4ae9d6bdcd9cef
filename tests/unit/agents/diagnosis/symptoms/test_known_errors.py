"""Every error whose meaning is known is told by its example, and its advice can be shown as it stands."""

from collections import Counter

import pytest

from incident_agents._diagnosis.custom_resources.tools import build_remedy_facts
from incident_agents._diagnosis.finding import MAX_FACT_LENGTH
from incident_agents._diagnosis.symptoms.known_errors import ALL, advise_on_message, match_known_error
from incident_commander._facts.logs.lexicon import get_entries
from incident_commander._facts.logs.matcher import extract_required_literals
from incident_commander._facts.redaction.redactor import Redactor
from incident_commander._facts.snapshot.evidence import Note
from tests.unit.agents.diagnosis.analysers.infrastructure.test_components import waits
from tests.unit.agents.diagnosis.builders import event, told, waiting
from tests.unit.agents.diagnosis.custom_resources.builders import resource
from tests.unit.agents.diagnosis.shop import shop

EACH = {error.name: error for error in ALL}


def meaning(line: str) -> str:
    found = match_known_error(ALL, line)
    return found.error.name if found is not None else ""


def test_an_example_tells_of_its_error_and_a_line_about_the_same_subject_does_not() -> None:
    assert {name: meaning(error.example) for name, error in EACH.items()} == {name: name for name in EACH}
    assert [error.unlike for error in ALL if error.phrases.search(error.unlike)] == []


def test_an_advice_is_not_cut_where_it_is_shown_and_says_what_it_is_about() -> None:
    assert [error.name for error in ALL if len(error.remedy.replace("{it}", "x" * 60)) > MAX_FACT_LENGTH] == []
    assert [error.name for error in ALL if len(error.avoid) > MAX_FACT_LENGTH] == []
    unnamed = [error.name for error in ALL if "{it}" in error.remedy and not error.named]
    assert [name for name in unnamed if not all("(?P<" in phrase for phrase in EACH[name].phrases.patterns)] == []


def test_nothing_of_an_advice_looks_like_a_secret_and_is_hidden_when_it_is_shown() -> None:
    texts = [(error.name, text) for error in ALL for text in (error.means, error.remedy, error.avoid)]
    assert [name for name, text in texts if Redactor().text(text) != text] == []


def test_no_name_and_no_phrase_stands_twice_and_each_phrase_can_be_looked_for() -> None:
    phrases = Counter(phrase.lower() for error in ALL for phrase in error.phrases.patterns)
    shared = {phrase.lower() for told in get_entries().values() for both in told.values() for phrase, _ in both}
    assert [phrase for phrase, times in phrases.items() if times > 1 and phrase not in shared] == []
    assert [phrase for phrase in phrases if min(map(len, extract_required_literals(phrase)), default=0) < 2] == []
    assert len(EACH) == len(ALL)


@pytest.mark.parametrize(
    ("reason", "said", "helps"),
    [
        (
            "FailedMount",
            'MountVolume.SetUp failed for volume "a" : mount error(13): Permission denied',
            "Compare its key",
        ),
        (
            "FailedAttachVolume",
            'AttachVolume.Attach failed for volume "pvc-1" : timed out waiting for external-attacher of ebs.csi.aws.com'
            " CSI driver to attach volume vol-0123",
            "No controller is attaching volumes for ebs.csi.aws.com",
        ),
        (
            "FailedCreatePodSandBox",
            'Failed to create pod sandbox: plugin type="multus-shim" failed (add): CmdAdd (shim): CNI request failed '
            "with status 400",
            "kube-multus-ds",
        ),
        (
            "FailedCreatePodSandBox",
            "Failed to create pod sandbox: runc create failed: mkdir /sys/fs/cgroup/memory/kubepods/pod1: no space left"
            " on device",
            "update its kernel",
        ),
    ],
)
def test_what_a_product_says_in_an_event_leads_to_its_remedy(reason: str, said: str, helps: str) -> None:
    made = shop()
    waits(made, "orders")
    made.more.append(event(made.pods["orders"], reason, said))
    found = made.diagnose()
    assert helps in found.hypotheses[0].facts["remedy"], told(found)


def test_a_container_that_is_not_made_for_want_of_a_profile_is_told_where_it_belongs() -> None:
    made = shop()
    path = "/var/snap/microk8s/common/var/lib/kubelet/seccomp/profiles/shop/web.json"
    said = f'cannot load seccomp profile "{path}": no such file or directory'
    made.pods["orders"]["status"]["containerStatuses"] = [waiting("CreateContainerError", said)]
    top = made.diagnose().hypotheses[0]
    assert "shop/web.json" in top.facts["remedy"]
    assert "cannot load seccomp profile" in top.summary
    assert "cannot be created" in top.summary
    assert "command" not in top.summary
    assert "Install it under /var/lib/kubelet/seccomp" in top.facts["remedy"]


def test_why_a_machine_does_not_join_is_read_from_its_saved_journal() -> None:
    said = (
        'level=fatal msg="preparing server: token CA hash does not match the Cluster CA certificate hash: 1a2b != 3c4d"'
    )
    top = shop().diagnose(notes=[Note("journalctl-rke2-server", (said,))]).hypotheses[0]
    assert "/var/lib/rancher/rke2/server/node-token" in top.facts["remedy"]


def test_what_a_resource_says_in_its_status_leads_to_the_remedy_and_to_another_attempt() -> None:
    said = "unable to clone 'ssh://git@git.example/fleet': ssh: handshake failed: knownhosts: key mismatch"
    found = build_remedy_facts(resource("source.toolkit.fluxcd.io/v1", "GitRepository", "fleet"), said, final=False)
    assert "known_hosts" in found["remedy"]
    assert found["remedy"].endswith("Then: `flux reconcile source git fleet -n shop`")


def test_what_any_program_may_say_is_no_word_of_a_product() -> None:
    assert advise_on_message("open /etc/app/config.yaml: no such file or directory") == {}


def test_the_full_stop_of_a_message_is_no_part_of_what_it_names() -> None:
    said = "Unsupported Kafka.spec.kafka.version: 2.8.1. Supported versions are: [4.0.0]"
    assert "Kafka 2.8.1. " in advise_on_message(said)["remedy"]


def test_advice_about_one_program_is_not_given_to_any_that_says_the_same() -> None:
    assert "Collector" not in EACH[meaning("http: server gave HTTP response to HTTPS client")].remedy


def test_a_placeholder_of_spring_is_a_missing_setting_and_no_variable_that_was_not_filled_in():
    assert meaning("Could not resolve placeholder 'MAIL_HOST' in value \"${MAIL_HOST}\"") == "SettingMissing"


def test_no_other_owner_is_advised_for_files_that_are_refused_as_read_only() -> None:
    refused = "Can't open or create append-only dir appendonlydir: "
    assert meaning(f"{refused}Read-only file system") == "FileSystemReadOnly"
    assert meaning(f"{refused}Permission denied") == "RedisFolderRefused"


@pytest.mark.parametrize(
    "said",
    [
        "x509: cannot validate certificate for 10.0.3.9 because it doesn't contain any IP SANs",
        "x509: certificate is valid for 10.96.0.1, 127.0.0.1, not 10.0.3.9",
        "IP: 10.0.3.9 is not in the cert's list: ",
        "IP address mismatch, certificate is not valid for '10.0.3.9'.",
    ],
)
def test_an_address_that_a_certificate_lacks_belongs_among_its_addresses(said: str) -> None:
    found = match_known_error(ALL, said)
    assert found is not None
    assert "10.0.3.9 in ipAddresses" in found.advice["remedy"]


def test_a_rollback_is_not_warned_of_where_a_release_may_have_begun_to_listen_on_ipv6() -> None:
    found = match_known_error(ALL, "listen EAFNOSUPPORT :::3000")
    assert found is not None
    assert "roll" not in found.advice["avoid"]


@pytest.mark.parametrize(("message", "is_capacity"), [("launch failed: ICE", True), ("invalid service role", False)])
def test_nodeclaim_capacity_advice_needs_ice_as_a_word(message: str, is_capacity: bool) -> None:
    claim = {"apiVersion": "karpenter.sh/v1", "kind": "NodeClaim", "metadata": {"name": "default"}}
    assert ("more instance types" in build_remedy_facts(claim, message, final=False).get("remedy", "")) is is_capacity
