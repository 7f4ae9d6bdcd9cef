"""What is set for others, as ``kubectl describe`` prints it."""

from incident_commander.api import kinds
from tests.unit.facts.bundles.pastes import only


def test_a_config_map_has_its_keys_and_what_they_hold() -> None:
    text = """\
Name:         web
Namespace:    shop
Labels:       <none>
Annotations:  <none>

Data
====
app.conf:
----
listen: 8080
db:
  host: pg

LOG_LEVEL:
----
debug

BinaryData
====
logo.png: 300 bytes

Events:  <none>
"""
    found = only(text, kinds.CONFIG_MAP)
    assert found["data"] == {"app.conf": "listen: 8080\ndb:\n  host: pg", "LOG_LEVEL": "debug"}
    assert found["binaryData"] == {"logo.png": ""}


def test_of_a_secret_only_the_keys_are_known() -> None:
    text = """\
Name:         web
Namespace:    shop
Labels:       <none>
Annotations:  <none>

Type:  Opaque

Data
====
password:  12 bytes
"""
    assert only(text, kinds.SECRET)["data"] == {"password": ""}


def test_a_storage_class_says_whether_it_is_the_default() -> None:
    text = """\
Name:            gp3
IsDefaultClass:  Yes
Annotations:     storageclass.kubernetes.io/is-default-class=true
Provisioner:           ebs.csi.aws.com
Parameters:            type=gp3,encrypted=true
AllowVolumeExpansion:  True
MountOptions:          <none>
ReclaimPolicy:         Delete
VolumeBindingMode:     WaitForFirstConsumer
Events:                <none>
"""
    found = only(text, kinds.STORAGE_CLASS)
    assert found["metadata"]["annotations"] == {"storageclass.kubernetes.io/is-default-class": "true"}
    assert (found["provisioner"], found["parameters"]["type"]) == ("ebs.csi.aws.com", "gp3")


def test_a_budget_says_how_many_may_go() -> None:
    text = """\
$ kubectl describe pdb web
Name:           web
Namespace:      shop
Min available:  2
Selector:       app=web
Status:
    Allowed disruptions:  0
    Current:              1
    Desired:              2
    Total:                2
Events:                   <none>
"""
    found = only(text, kinds.POD_DISRUPTION_BUDGET)
    assert found["spec"] == {"selector": {"matchLabels": {"app": "web"}}, "minAvailable": 2}
    assert found["status"]["disruptionsAllowed"] == 0


def test_a_namespace_that_goes_says_what_remains() -> None:
    text = """\
Name:         old
Labels:       kubernetes.io/metadata.name=old
Annotations:  <none>
Status:       Terminating
Conditions:
  Type                               Status  LastTransitionTime               Reason           Message
  ----                               ------  ------------------               ------           -------
  NamespaceDeletionDiscoveryFailure  True    Mon, 22 Jun 2026 09:00:00 +0000  DiscoveryFailed  Discovery failed

No resource quota.
"""
    status = only(text, kinds.NAMESPACE)["status"]
    assert status["phase"] == "Terminating"
    assert status["conditions"][0]["lastTransitionTime"] == "2026-06-22T09:00:00Z"


def test_an_account_names_its_pull_secrets() -> None:
    text = """\
Name:                web
Namespace:           shop
Labels:              <none>
Annotations:         <none>
Image pull secrets:  registry
                     other
Events:              <none>
"""
    assert only(text, kinds.SERVICE_ACCOUNT)["imagePullSecrets"] == [{"name": "registry"}, {"name": "other"}]
