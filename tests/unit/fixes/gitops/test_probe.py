"""The executor's dry runs are bounded and give way to fixes, and doctor never takes a missing result for a pass."""

import asyncio
from datetime import timedelta
from unittest.mock import AsyncMock, Mock

import pytest

from incident_commander._cli.checks.facts import Unread
from incident_commander._cli.checks.gitops import check_write_back, read_workload_checks
from incident_commander._core.ports.forge_access import Access
from incident_commander._fixes.gitops.dry_run import Editability
from incident_commander._fixes.gitops.readiness import ANNOTATION
from incident_commander._fixes.gitops.repositories import Repository
from incident_commander._fixes.gitops.source import APPLICATION
from incident_commander._processes.executor.gitops import probe
from incident_commander._processes.executor.gitops.context import GitContext, GitOpsSettings
from incident_commander.api import kinds
from incident_commander.errors import ForgeUnauthorized, ForgeUnavailable
from incident_rehearsal._simulator.clock import EPOCH, VirtualClock

URL = "https://git.example/a/b"


class Site:
    """A cluster and a forge with three workloads. A dry run costs two thirds of a round's requests."""

    def __init__(self):
        self.clock, self.counts, self.runs, self.problem = VirtualClock(), {}, [], ""
        self.inspect_access, self.offers = AsyncMock(return_value=Access()), AsyncMock(return_value=True)
        meta = [
            {"name": n, "uid": n, "namespace": "shop", "labels": {"argocd.argoproj.io/instance": "app"}} for n in "abc"
        ]
        self.objects = {entry["name"]: kinds.DEPLOYMENT.body(metadata=entry) for entry in meta}
        self.objects["app"] = APPLICATION.body(
            metadata={"name": "app", "namespace": "argocd"},
            spec={"source": {"repoURL": URL, "path": "."}},
            status={"resources": [{"kind": "Deployment", **entry} for entry in meta]},
        )
        repository = Repository(url=URL, provider="Gitea", namespaces=["shop"], credentials="forge")
        settings = GitOpsSettings(Mock(connect=lambda *_: self), repositories=(repository,))
        self.probe = probe.ReadinessProbe(GitContext(self, self.clock, settings), self.counts.__setitem__)

    async def list(self, kind, namespace=None, **selectors):
        return [obj for obj in self.objects.values() if obj["kind"] == kind.kind]

    async def get(self, kind, namespace, name):
        return self.objects[name]

    async def patch(self, kind, namespace, name, body, **options):
        assert kind == kinds.EVENT
        self.objects[name] = body

    def count_requests(self):
        return 100 * len(self.runs)

    async def check_editable(self, forge, source, workload, tools):
        self.runs.append(workload["metadata"]["name"])
        return [Editability("image", problem=self.problem)]

    async def run_round(self):
        while (delay := await self.probe.step()) == probe.STEP_SECONDS:
            pass
        self.clock.advance(delay)
        return await self.run_doctor()

    async def run_doctor(self):
        facts = Mock(server_time=self.clock.now(), list_objects=lambda kind: Unread("forbidden"))
        return [f.verdict for f in check_write_back(await read_workload_checks(self, facts, "shop"), self.clock.now())]


@pytest.fixture
def site(monkeypatch):
    monkeypatch.setattr(probe, "check_editable", (site := Site()).check_editable)
    return site


async def test_dry_runs_are_spread_over_rounds_and_repeated_after_a_change(site):
    assert (await site.run_round(), site.runs) == (["OK", "WARN"], [*"ab"])
    site.problem = "hard-coded"
    for _ in range(2):
        assert (await site.run_round(), site.runs) == (["OK", "WARN"], [*"abc"])
    site.problem, site.objects["a"]["spec"] = "", {"template": {"spec": {}}}
    site.objects["app"]["status"]["sync"] = {"revision": "1" * 40}
    assert (await site.run_round(), site.runs) == (["OK", "OK"], [*"abcac"])
    (await site.list(kinds.EVENT))[0]["metadata"]["annotations"][ANNOTATION] = "{"
    assert await site.run_doctor() == ["OK", "WARN"]
    site.clock.advance(3600)
    assert await site.run_doctor() == ["WARN"]


@pytest.mark.parametrize(
    ("response", "state", "verdict"),
    [
        (ForgeUnauthorized("ForgeRefused", "HTTP 401"), "Rejected", "FAIL"),
        (ForgeUnavailable("HTTP 503"), "Unavailable", "WARN"),
        (Access(expires_at=EPOCH + timedelta(days=13)), "Expiring", "WARN"),
        (Access(expires_at=EPOCH + timedelta(days=15)), "Valid", "OK"),
    ],
)
async def test_the_state_of_the_token_reaches_the_metric_and_doctor(site, response, state, verdict):
    site.inspect_access.side_effect = [response, Access()]
    assert ((await site.run_round())[0], site.counts[state]) == (verdict, 1)
    assert ((await site.run_round())[0], site.counts["Valid"], sum(site.counts.values())) == ("OK", 1, 1)


async def test_a_fix_cancels_a_dry_run(site, monkeypatch):
    async def start_fix(*arguments):
        await site.probe.yield_to(AsyncMock())("shop", "incident")
        await asyncio.sleep(0)
        return [Editability("image")]

    monkeypatch.setattr(probe, "check_editable", start_fix)
    assert await site.run_round() == ["OK", "WARN"]
