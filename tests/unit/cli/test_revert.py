"""`kubectl incident revert` on a simulated cluster."""

import asyncio
import json
import re
from datetime import timedelta
from pathlib import Path
from types import SimpleNamespace
from unittest.mock import AsyncMock

import pytest
import typer

from incident_commander._cli.revert import recovery, writes
from incident_commander._cli.revert.recovery import Result, report_revert
from incident_commander._core.ports import PatchType
from incident_commander._facts.metrics.service.history import ServiceHistory, WorkloadHistory
from incident_commander._fixes.actions.handover import executor_paths
from incident_commander._fixes.verification.service.baseline import measure_usual
from incident_commander._fixes.verification.service.harm import Change
from incident_commander._fixes.verification.service.revert import observe_revert
from incident_commander.api import kinds
from incident_commander.errors import ClusterError, Invalid
from incident_rehearsal._simulator.objects import kube_time
from tests.unit.cli.test_changes import Night
from tests.unit.fixes.verification.test_service import WRITE, build_pods, serve, step

GOOD, BAD = "pool:\n  size: 10\nlog: info", "pool:\n  size: 0\nlog: info"


class Site(Night):
    def find_ids(self, target):
        self.world.clock.advance(120)
        return [change["id"] for change in json.loads(self.says(target, "-o", "json"))["changes"]]

    def revert(self, *arguments, code=6):
        return self.says(*arguments, "--yes", "--timeout", "2m", command="revert", code=code)

    def undo(self, code=6):
        return self.revert("--undo", str(max(Path().glob("revert-*.json"))), code=code)

    def mount_settings(self, **container):
        body = self.body("1", container={"envFrom": [{"configMapRef": {"name": "settings"}}], **container})
        body["spec"]["template"]["spec"]["volumes"] = [{"name": "data", "emptyDir": {}}]
        self.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=body["spec"] | {"replicas": 1})
        self.world.clock.advance(60)

    def deploy_settings(self, data, manager="helm"):
        def change(old):
            metadata = old["metadata"] | {"annotations": {"meta.helm.sh/release-name": "shop"}}
            return old | {"metadata": metadata, "data": data}

        self.world.api.change(kinds.CONFIG_MAP, "shop", "settings", change, manager=manager)
        self.world.clock.advance(60)

    @property
    def settings(self):
        return self.world.api.get(kinds.CONFIG_MAP, "shop", "settings")["data"]["app.yaml"]


@pytest.fixture
def site(monkeypatch, tmp_path):
    site = Site()

    async def sleep(seconds):
        site.world.clock.advance(seconds)

    monkeypatch.setattr(recovery, "asyncio", SimpleNamespace(sleep=sleep))
    monkeypatch.chdir(tmp_path)
    return site


def test_a_failing_release_is_reverted_and_its_undo_is_reported_as_worse(site):
    site.release("missing")
    output = site.revert(site.find_ids("deploy/web")[0], code=0)
    assert "migrated data" in output
    assert "Recovered: Deployment/web has 3 of 3 pods serving" in output
    assert next(Path().iterdir()).stat().st_mode & 0o077 == 0
    assert "Worse: Deployment/web" in site.undo(code=8)


def test_the_wrong_revert_is_not_called_a_recovery(site):
    site.mount_settings()
    site.edit(BAD)
    site.release("missing")
    assert "Not recovered" in site.revert(site.find_ids("cm")[0], code=8)


def test_a_service_is_not_created_if_its_pinned_address_is_taken(site):
    spec = {"clusterIP": "10.96.0.77", "ports": [{"port": 53}]}
    applied = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps({"spec": spec})}
    site.world.api.create(kinds.SERVICE, "shop", {"metadata": {"name": "dns", "annotations": applied}, "spec": spec})
    site.world.clock.advance(60)
    site.world.api.delete(kinds.SERVICE, "shop", "dns")
    site.world.api.create(kinds.SERVICE, "shop", {"metadata": {"name": "other"}, "spec": spec})
    output = " ".join(site.revert(site.find_ids("svc/dns")[0], code=1).split())
    assert "Service/shop/other now uses 10.96.0.77" in output


def test_a_later_edit_of_another_line_is_kept(site):
    site.edit(BAD)
    site.edit(BAD + "\ncolour: blue")
    output = site.revert(site.find_ids("cm")[1])
    assert "-      size: 0\n  +      size: 10" in output
    assert site.settings == GOOD + "\ncolour: blue"


def test_a_field_that_changed_since_needs_both_changes(site):
    site.edit(BAD)
    site.edit(BAD.replace("0", "1"))
    site.edit(BAD.replace("0", "1") + "\ncolour: blue")
    _, later, earlier, *_ = site.find_ids("cm")
    output = " ".join(site.revert(earlier, code=1).split())
    assert "changed again" in output
    assert f"revert {earlier} {later} -n shop" in output
    assert "Waiting up to 2m" in site.revert(earlier, later)
    assert site.settings == GOOD + "\ncolour: blue"


@pytest.mark.parametrize("spec", [{}, {"selector": {"app": "web"}}])
def test_only_a_service_without_a_selector_loses_its_endpoints(site, spec):
    site.world.api.create(kinds.SERVICE, "shop", {"metadata": {"name": "db"}, "spec": {"ports": [{"port": 80}]} | spec})
    assert "Deleted Service/shop/db" in site.revert(*site.find_ids("svc/db"))
    output = site.undo()
    assert "Created Service/shop/db" in output
    assert ("not rebuilt" in output) == (not spec)


@pytest.mark.parametrize(
    ("arguments", "code"), [([], 1), (["--dry-run"], 0), (["--yes", "--undo-file", "missing/undo.json"], 2)]
)
def test_a_write_needs_confirmation_and_an_undo_file(site, arguments, code):
    site.edit(BAD)
    output = site.says(site.find_ids("cm")[0], *arguments, command="revert", code=code)
    assert site.settings == BAD
    assert "+      size: 10" in output
    assert not list(Path().iterdir())


def test_an_edit_during_the_prompt_stops_the_revert(site, monkeypatch):
    site.edit(BAD)
    monkeypatch.setattr(typer, "confirm", lambda *_, **__: site.edit("hotfix") or True)
    assert "changed after the preview" in site.says(site.find_ids("cm")[0], command="revert", code=1)
    assert site.settings == "hotfix"


def test_scaling_during_the_prompt_survives_the_revert_and_its_undo(site, monkeypatch):
    def scale(*_, **__):
        site.world.edit(kinds.DEPLOYMENT, "shop", "web", spec=site.deployment["spec"] | {"replicas": 4})
        site.world.clock.advance(60)
        return True

    site.release("2")
    monkeypatch.setattr(typer, "confirm", scale)
    site.says(site.find_ids("deploy")[0], "--timeout", "1m", command="revert", code=6)
    site.undo()
    assert site.deployment["spec"]["replicas"] == 4


def test_a_reader_that_requires_a_removed_key_is_not_restarted(site):
    site.world.edit(kinds.CONFIG_MAP, "shop", "settings", data={"app.yaml": GOOD, "mode": "fast"})
    site.mount_settings(env=[{"name": "MODE", "valueFrom": {"configMapKeyRef": {"name": "settings", "key": "mode"}}}])
    assert "it requires key mode of ConfigMap/settings" in site.revert(site.find_ids("cm")[0])
    assert "restartedAt" not in str(site.deployment["spec"])


def test_a_deleted_workload_is_created_again(site):
    site.world.api.delete(kinds.DEPLOYMENT, "shop", "web")
    assert "may have been deliberate" in site.revert(site.find_ids("deploy")[0], code=0)
    assert len(site.pods) == 3
    site.undo()
    assert not site.pods


def test_a_created_object_is_deleted_without_showing_or_losing_its_credential(site):
    data = {"url": "postgres://app:Zk3vR8pQ2xLw@db/shop"}
    site.world.api.create(kinds.CONFIG_MAP, "shop", {"metadata": {"name": "extra"}, "data": data})
    assert "Zk3vR8pQ2xLw" not in site.revert(*site.find_ids("cm/extra")) + site.undo()
    assert site.world.api.get(kinds.CONFIG_MAP, "shop", "extra")["data"] == data


@pytest.mark.parametrize(
    ("has_loaded", "container", "arguments", "is_restarted"),
    [
        (True, {}, [], True),
        (False, {}, [], False),
        (True, {}, ["--no-restart"], False),
        (True, {"volumeMounts": [{"name": "data", "mountPath": "/var/lib/postgresql/data"}]}, [], False),
    ],
)
def test_readers_that_loaded_the_edit_are_restarted(site, has_loaded, container, arguments, is_restarted):
    site.mount_settings(**container)
    site.edit(BAD)
    if has_loaded:
        site.release("2")
    change = site.find_ids("cm")[0]
    site.revert(change, *arguments)
    assert ("restartedAt" in str(site.deployment["spec"]["template"])) is is_restarted


@pytest.mark.parametrize("arguments", [[], ["web"], ["--undo", "other.json"], ["0" * 12, "--undo-file", "other.json"]])
def test_invalid_arguments(site, arguments):
    Path("other.json").write_text("{}")
    site.revert(*arguments, code=2)


@pytest.mark.parametrize(
    ("usual", "shape", "result"),
    [
        (0, {"errors": step(0.5, 0)}, Result.RECOVERED),
        (0.1, {"errors": step(0.5, 0.1)}, Result.RECOVERED),
        (0, {"errors": step(0.5, 0.15)}, Result.NOT_RECOVERED),
        (0.3, {"errors": step(1, 0.3)}, Result.NOT_RECOVERED),
        (0, {"errors": step(0.5, 0), "latency": step(0.03, 0.5)}, Result.NOT_RECOVERED),
        (0, {"errors": step(0.5, 1)}, Result.WORSE),
        (0, {"errors": step(0.5, 0), "rate": step(10, 0)}, Result.NOT_RECOVERED),
        (0, {}, Result.INCONCLUSIVE),
    ],
)
def test_requests_decide_while_the_alert_still_fires(usual, shape, result):
    change, now = Change(WRITE, WRITE + timedelta(seconds=30), build_pods()), WRITE + timedelta(minutes=5)
    baseline = measure_usual(ServiceHistory(WRITE, serve(step(usual, usual))), WRITE)
    observation = observe_revert(ServiceHistory(now, serve(**shape)), change, baseline, was_alerting=True)
    assert report_revert([(change, observation)], {"api-1": "Deployment/api"}, now).result is result


def test_one_workloads_recovery_does_not_excuse_the_alert_of_another():
    change, now = Change(WRITE, WRITE + timedelta(seconds=30), build_pods()), WRITE + timedelta(minutes=5)
    histories = (ServiceHistory(now, w) for w in (serve(step(0.5, 0)), WorkloadHistory(build_pods("worker"))))
    polls = [(change, observe_revert(history, change, None, was_alerting=True)) for history in histories]
    results = [report_revert(polls, {"a": target}, now).result for target in ("Deployment/worker", "Service/api")]
    assert results == [Result.INCONCLUSIVE, Result.RECOVERED]


@pytest.mark.parametrize(
    ("crashes_again", "minutes", "result"),
    [(True, 5, Result.NOT_RECOVERED), (False, 5, Result.RECOVERED), (False, 2, Result.INCONCLUSIVE)],
)
async def test_pods_must_outlast_their_time_between_crashes(monkeypatch, crashes_again, minutes, result):
    times, crashed = [WRITE], {"seconds_until_crash": 180}

    async def read_service(*_, **__):
        has_crashed = crashes_again and times[-1] > WRITE + timedelta(seconds=180)
        return ServiceHistory(
            times[-1], WorkloadHistory(build_pods().model_copy(update=crashed if has_crashed else {}))
        )

    sleep = AsyncMock(side_effect=lambda seconds: times.append(times[-1] + timedelta(seconds=seconds)))
    monkeypatch.setattr(recovery, "asyncio", SimpleNamespace(sleep=sleep))
    monkeypatch.setattr(recovery, "read_service", read_service)
    before = build_pods(serving=0, failure="Restarting").model_copy(update=crashed)
    ctx, baseline = (
        SimpleNamespace(now=lambda: times[-1], cluster=None),
        recovery.Baseline(before.workload, pods=before),
    )
    assert (await recovery.wait_for_recovery(ctx, None, [baseline], [], timedelta(minutes=minutes)))[0] is result


def test_the_preview_warns_about_a_file_that_cannot_be_restored(site):
    site.world.edit(kinds.CONFIG_MAP, "shop", "settings", data={"app.yaml": "admin: ops@acme.com", "log": "info"})
    site.world.clock.advance(60)
    site.world.api.delete(kinds.CONFIG_MAP, "shop", "settings")
    output = site.revert(site.find_ids("cm")[0], "--dry-run", code=0)
    assert "not restored: data.app.yaml" in output
    assert "may start with default settings" in output


@pytest.mark.parametrize("author", ["helm", "kubectl-patch", "k9s", None])
def test_only_a_change_by_helm_is_in_its_release(site, author):
    site.deploy_settings({"size": "1"})
    if author:
        site.deploy_settings({"size": "0"}, author)
    else:
        site.world.api.delete(kinds.CONFIG_MAP, "shop", "settings")
    output = site.revert(site.find_ids("cm")[0], "--dry-run", code=0)
    assert ("still contains the change" in output) is (author == "helm")


def test_leftovers_are_printed_once_and_only_for_an_accepted_write(site, monkeypatch):
    site.deploy_settings({"size": "1", "level": "1"})
    site.deploy_settings({"size": "0"})
    change = site.find_ids("cm")[0]
    with monkeypatch.context() as refusing:
        refusing.setattr(writes, "send", AsyncMock(side_effect=Invalid("denied")))
        assert "kubectl patch" not in site.revert(change, code=5)
    assert site.revert(change).count("keeps data.level") == 1


def test_repeating_an_interrupted_revert_returns_field_ownership(site, monkeypatch):
    site.deploy_settings({"size": "1"})
    site.deploy_settings({"size": "0"})
    change = site.find_ids("cm")[0]
    with monkeypatch.context() as interrupted:
        interrupted.setattr(writes, "hand_over_fields", AsyncMock(side_effect=ClusterError("connection reset")))
        assert "run this command again" in site.revert(change)
    assert executor_paths(site.world.api.get(kinds.CONFIG_MAP, "shop", "settings"))
    assert "nothing to change" in site.revert(change, "--undo-file", "again.json", code=1)
    assert not executor_paths(site.world.api.get(kinds.CONFIG_MAP, "shop", "settings"))


MIGRATION = "Applying schema deltas for v72"


def diagnose(site, cause="CrashAfterRollout", **facts):
    """Store an escalated Incident whose alerts have stopped, with a hypothesis about web."""
    now, web = kube_time(site.world.clock.now()), kinds.DEPLOYMENT.body(namespace="shop", name="web")
    metadata = {"name": "web", "creationTimestamp": now}
    site.world.apply(kinds.INCIDENT, "shop", {"metadata": metadata, "spec": {"targetRef": web}})
    status = {
        "phase": "Escalated",
        "hypotheses": [{"cause": cause, "object": web, "confidence": 90, "summary": "it fails", "facts": facts}],
        "timeline": [{"at": now, "actor": "coordinator", "reason": "CauseFound"}],
    }
    change = site.world.cluster().patch(
        kinds.INCIDENT, "shop", "web", {"status": status}, patch_type=PatchType.MERGE, subresource="status"
    )
    asyncio.run(change)
    site.world.clock.advance(5)


@pytest.mark.parametrize(
    ("fact", "lead"), [("migrated", 'This release migrated data: "'), ("migrationUnknown", "may have migrated data: ")]
)
def test_a_migration_is_quoted_before_the_revert_of_its_release_is_confirmed(site, fact, lead):
    site.edit(BAD)
    site.release("2")
    release, edit = site.find_ids("deploy/web")[0], site.find_ids("cm")[0]
    diagnose(site, **{fact: MIGRATION})
    output = site.says(release, command="revert", code=1)
    assert lead + MIGRATION in output
    assert "Reverted" not in output
    assert all(MIGRATION in " ".join(site.says("deploy/web", *flags).split()) for flags in ([], ["-o", "json"]))
    assert MIGRATION not in site.says(edit, "--dry-run", command="revert")
    site.release("missing")
    assert MIGRATION not in site.says(site.find_ids("deploy/web")[0], "--dry-run", command="revert")


@pytest.mark.parametrize(
    ("cause", "facts", "is_offered"),
    [
        ("CrashAfterRollout", {}, True),
        ("CrashAfterRollout", {"migrationUnknown": MIGRATION}, True),
        ("CrashAfterRollout", {"migrated": MIGRATION}, False),
        ("JobFailed", {}, False),
    ],
)
def test_a_page_has_a_revert_command_only_for_a_suspect(site, cause, facts, is_offered):
    site.edit(BAD)
    site.release("2")
    release = site.find_ids("deploy/web")[0]
    diagnose(site, cause, **facts)
    page = " ".join(site.says("web", command="show").split())
    assert "ConfigMap/shop/settings changed" in page
    assert re.findall(r"incident revert (\w+)", page) == [release] * is_offered
    assert (MIGRATION in page.partition(" Changed ")[2]) is ("migrationUnknown" in facts)
