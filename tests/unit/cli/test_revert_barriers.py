"""Commands that write with a user's credentials do not go back across a deployment marked `never`."""

import pytest

from incident_commander.api import kinds
from incident_commander.api.names import ANNOTATION_ROLLBACK
from incident_commander.errors import Forbidden
from tests.simulation.test_approver_writes import ALL_ACTIONS, Approver, is_enforced, label_namespace
from tests.simulation.test_approver_writes import Site as ApproverSite
from tests.unit.cli.test_revert import BAD, GOOD, Site

READER = {"envFrom": [{"configMapRef": {"name": "settings"}}]}


@pytest.fixture
def site(monkeypatch, tmp_path):
    monkeypatch.chdir(tmp_path)
    site = Site()
    site.mount_settings()
    return site


def declare(obj, value):
    annotations = (obj["metadata"].get("annotations") or {}) | {ANNOTATION_ROLLBACK: value}
    return obj | {"metadata": obj["metadata"] | {"annotations": annotations}}


def deploy(site, value, tag="1", **container):
    spec = site.body(tag, container=READER | container)["spec"] | {"replicas": 1}
    site.world.api.change(kinds.DEPLOYMENT, "shop", "web", lambda old: declare(old, value) | {"spec": spec})
    site.world.clock.advance(120)


def revert(site, *arguments, code=6):
    return " ".join(site.says(*arguments, "--yes", "--timeout", "0s", command="revert", code=code).split())


def assert_refused(site, *arguments):
    before = site.deployment["spec"], site.settings
    output = revert(site, *arguments, code=1)
    assert f"{ANNOTATION_ROLLBACK}: never" in output
    assert "--ignore-never" in output
    assert (site.deployment["spec"], site.settings) == before


def test_a_release_marked_never_is_reverted_only_with_the_flag_and_that_can_be_undone(site):
    deploy(site, "never", "2")
    change = site.find_ids("deploy/web")[0]
    assert_refused(site, change)
    assert "Caution: it would go back" in revert(site, change, "--ignore-never", "--undo-file", "undo.json")
    assert "Reverted Deployment" in revert(site, "--undo", "undo.json")


@pytest.mark.parametrize("own", [None, "safe"])
def test_the_namespaces_default_applies_unless_the_workload_has_a_value(site, own):
    site.world.api.change(kinds.NAMESPACE, None, "shop", lambda old: declare(old, "never"))
    if own:
        deploy(site, own)
    site.edit(BAD)
    if own:
        revert(site, site.find_ids("cm")[0])
    else:
        assert_refused(site, site.find_ids("cm")[0])
    assert site.settings == (GOOD if own else BAD)


@pytest.mark.parametrize("own", [None, "safe"])
def test_a_default_that_the_user_cannot_read_needs_the_flag(site, monkeypatch, own):
    if own:
        deploy(site, own)
    site.edit(BAD)
    change, adapter = site.find_ids("cm")[0], type(site.world.cluster())
    get = adapter.get

    async def get_without_namespaces(self, kind, *arguments, **options):
        if kind == kinds.NAMESPACE:
            raise Forbidden("namespaces is forbidden")
        return await get(self, kind, *arguments, **options)

    monkeypatch.setattr(adapter, "get", get_without_namespaces)
    if not own:
        assert "you may not get Namespace shop" in revert(site, change, code=1)
        assert site.settings == BAD
    revert(site, change, *([] if own else ["--ignore-never"]))
    assert site.settings == GOOD


def test_a_later_safe_does_not_remove_the_barrier(site):
    deploy(site, "never", "2")
    deploy(site, "safe", "2", args=["--fast"])
    later, earlier, *_ = site.find_ids("deploy/web")
    assert_refused(site, earlier, later)


def test_a_release_after_the_barrier_can_be_reverted(site):
    deploy(site, "never", "2")
    deploy(site, "safe", "2", args=["--fast"])
    deploy(site, "safe", "2", args=["--faster"])
    assert "Reverted Deployment" in revert(site, site.find_ids("deploy/web")[0])


def test_a_config_map_is_not_reverted_across_a_later_release_of_its_reader(site):
    site.edit(BAD)
    deploy(site, "never", "2")
    deploy(site, "safe", "2", args=["--fast"])
    assert_refused(site, site.find_ids("cm")[0])


def test_an_undo_file_does_not_cross_a_later_release(site):
    site.edit(BAD)
    revert(site, site.find_ids("cm")[0], "--undo-file", "undo.json")
    site.world.clock.advance(60)
    deploy(site, "never", "2")
    assert_refused(site, "--undo", "undo.json")


def test_approve_does_not_write_a_revert_under_never(monkeypatch):
    shop = ApproverSite(pod={"hostNetwork": True}, actions=ALL_ACTIONS)
    user = Approver(shop, monkeypatch, label_namespace, ApproverSite.lose_pods)
    shop.world.api.change(kinds.NAMESPACE, None, "shop", lambda old: declare(old, "never"))
    user.wait(30)
    assert f"{ANNOTATION_ROLLBACK}: never" in user.run("approve", code=1)
    assert is_enforced(shop)
