"""What the preview of a Helm rollback shows, and which rollbacks it refuses."""

import base64

import pytest

from incident_commander._cli.delegated.helm_diff import Effect, ReleaseObject, explain_refusal, render_rollback
from incident_commander.api import kinds
from incident_rehearsal._simulator.patching import merge

OWNED = {"metadata": {"uid": "1", "annotations": {"meta.helm.sh/release-namespace": "shop"}}}
HOOK = {"metadata": {"annotations": {"helm.sh/hook": "pre-rollback"}}}


def pair(kind, current, wanted=None, live=None, *, owned=True):
    """The wanted revision and the live object are the current revision with a patch."""
    current = merge(kind.body(metadata={"name": "web"}), current)
    stored = merge(merge(current, OWNED if owned else {}), live or {})
    return ReleaseObject(
        kind, "shop" if kind.namespaced else None, "web", current, merge(current, wanted or {}), stored
    )


def show(*objects, hooks=()):
    return " ".join(" ".join(line.plain for line in render_rollback(objects, hooks)).split())


def test_a_secret_shows_only_the_names_of_its_keys():
    data = {"URL": base64.b64encode(b"postgres://new").decode(), "KEPT": "YQ=="}
    text = show(pair(kinds.SECRET, {"data": data}, {"stringData": {"URL": "postgres://old"}}))
    assert "changes key URL" in text
    assert not any(part in text for part in ("KEPT", "postgres", data["URL"]))


def test_a_manual_edit_that_helm_resets_is_shown_with_both_values():
    text = show(pair(kinds.DEPLOYMENT, {"spec": {"replicas": 3}}, live={"spec": {"replicas": 20}}))
    assert "resets spec.replicas, which differs from the release: 20 → 3" in text


def test_a_changed_credential_is_named_but_not_shown():
    text = show(
        pair(kinds.CONFIG_MAP, {"data": {"DB_PASSWORD": "n3w-Secret"}}, {"data": {"DB_PASSWORD": "0ld-Secret"}})
    )
    assert "changes data.DB_PASSWORD, whose value is not shown" in text
    assert "Secret" not in text


@pytest.mark.parametrize(
    "obj",
    [
        pair(
            kinds.ROLE,
            {"metadata": {"labels": {"helm.sh/chart": "2"}}},
            {"metadata": {"labels": {"helm.sh/chart": "1"}}},
        ),
        pair(kinds.RESOURCE_QUOTA, {"spec": {"hard": {"cpu": "1000m"}}}, live={"spec": {"hard": {"cpu": "1"}}}),
    ],
    ids=["version label", "quantity"],
)
def test_an_unchanged_protected_object_is_accepted(obj):
    assert (obj.effect, explain_refusal([obj], [], "shop")) == (Effect.NONE, "")


@pytest.mark.parametrize(
    "obj",
    [
        pair(kinds.CLUSTER_ROLE_BINDING, {}, {"metadata": {"ownerReferences": [{"uid": "gone"}]}}),
        pair(kinds.CLUSTER_ROLE_BINDING, {}, owned=False),
        pair(kinds.ROLE_BINDING, {"subjects": [{"name": "eve"}]}, live={"subjects": [{"name": "ann"}]}),
        ReleaseObject(
            kinds.ROLE, "shop", "web", {"rules": None}, {"rules": None}, OWNED | {"rules": [{"verbs": ["get"]}]}
        ),
    ],
    ids=["owner", "adoption", "same in both revisions", "null"],
)
def test_an_edited_history_gets_no_protected_object_written(obj):
    assert "with your permissions" in explain_refusal([obj], [], "shop")


def test_a_hook_is_shown_whole_and_replaces_no_other_object():
    manifest = kinds.CONFIG_MAP.body(**HOOK, data={"step": "drop-cache"})
    hook = ReleaseObject(kinds.CONFIG_MAP, "shop", "web", None, manifest, OWNED)
    assert "drop-cache" in show(hooks=[hook])
    assert "which is not a hook" in explain_refusal([], [hook], "shop")


def test_scaling_down_a_stateful_set_that_deletes_its_claims_is_refused():
    spec = {"replicas": 3, "persistentVolumeClaimRetentionPolicy": {"whenScaled": "Delete"}}
    obj = pair(kinds.STATEFUL_SET, {"spec": spec}, {"spec": {"replicas": 1}})
    assert "would delete volume claims" in explain_refusal([obj], [], "shop")
