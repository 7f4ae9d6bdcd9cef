"""With a lent account, the fix for a harmful upgrade is Helm's rollback. The test plays the runner's part."""

import copy

import pytest

from incident_commander._adapters.destinations.content import build_content
from incident_commander.api import kinds
from incident_commander.api.delegation import NEEDS_APPROVAL, UNSAFE_ROLLBACK, RollbackReport, RollbackState
from incident_commander.api.incident import Outcome, Phase
from incident_commander.api.names import ANNOTATION_DEPLOY_ACCOUNT, ANNOTATION_HELM_ROLLBACK
from incident_commander.api.plan import ActionName
from incident_commander.api.presets import Preset
from tests.simulation.chart_shop import ChartShop, set_tag, stamp
from tests.simulation.test_one_deployment import BAD, CRASH, ERRORS, GOOD, HANG

HELM_ROLLBACK = {ActionName.ROLLBACK_HELM_RELEASE}


class LentShop(ChartShop):
    def __init__(self, **options):
        super().__init__(**{"preset": Preset.AUTO} | options)
        self.annotate(kinds.NAMESPACE, None, "shop", {ANNOTATION_DEPLOY_ACCOUNT: "deployer"})
        self.secret, self.config = dict(GOOD), dict(GOOD)

    def annotate(self, kind, namespace, name, values):
        def change(old):
            annotations = old["metadata"].get("annotations", {}) | values
            return {**old, "metadata": {**old["metadata"], "annotations": annotations}}

        self.world.api.change(kind, namespace, name, change, manager="kubectl-annotate")

    def render(self, template):
        sources = [{"secretRef": {"name": "web"}}, {"configMapRef": {"name": "web"}}]
        template["spec"]["containers"][0]["envFrom"] = sources
        stamp("checksum/secret", self.secret)(template)
        stamp("checksum/config", self.config)(template)

    def deploy(self, edit=lambda _: None):
        self.put_config(kinds.SECRET, "web", dict(self.secret))
        self.put_config(kinds.CONFIG_MAP, "web", dict(self.config))
        if self.world.api.store.get(kinds.DEPLOYMENT, "shop", "web"):
            self.upgrade("web", lambda template: (self.render(template), edit(template)))

    async def break_web(self, part, fault):
        self.deploy()
        self.add("web", lambda c: fault if BAD in (self.secret, self.config) or c.tag == "2" else {}, edit=self.render)
        self.add_users("web")
        await self.settle()
        self.original = self.world.api.store.get(kinds.DEPLOYMENT, "shop", "web")["spec"]["template"]
        {"secret": self.secret, "config": self.config, "image": {}}[part].update(BAD)
        self.deploy(set_tag if part == "image" else lambda _: None)
        return await self.await_decision()

    async def await_decision(self):
        """Run until an attempt has started, a request is made or the Incident has ended."""
        known = sum(len(incident.status.execution.attempts) for incident in self.system.incidents())

        def has_decided():
            statuses = [incident.status for incident in self.system.incidents()]
            has_ended = any(status.phase.terminal for status in statuses)
            return self.requests or has_ended or sum(len(s.execution.attempts) for s in statuses) > known

        assert await self.run(600, has_decided)
        return self

    def report(self, state, reason="", message="the runner's words"):
        if state is RollbackState.DONE:
            self.secret, self.config = dict(GOOD), dict(GOOD)
            self.deploy(lambda template: template.update(self.original))
        (incident,) = self.system.incidents()
        attempt = incident.status.execution.attempts[-1].id
        report = RollbackReport(attempt=attempt, state=state, reason=reason, message=message).model_dump_json()
        self.annotate(kinds.INCIDENT, "shop", incident.metadata.name, {ANNOTATION_HELM_ROLLBACK: report})

    @property
    def actions(self):
        return {step.action for step in self.status.plan.steps}


@pytest.mark.parametrize("part", ["secret", "config", "image"])
@pytest.mark.parametrize("fault", [HANG, CRASH, ERRORS], ids=["never listens", "crashes", "fails requests"])
async def test_a_declared_upgrade_is_rolled_back_by_helm_without_a_page(part, fault):
    shop = await LentShop().break_web(part, fault)
    assert (shop.status.phase, shop.actions) == (Phase.EXECUTING, HELM_ROLLBACK), shop.status.plan.approval_reason
    shop.report(RollbackState.DONE)
    await shop.run(900, lambda: shop.status.phase.terminal)
    assert (shop.status.outcome, shop.pages) == (Outcome.REMEDIATED, []), shop.status.message
    assert "wrong values" not in shop.status.message


async def test_an_undeclared_upgrade_can_be_approved_without_the_command():
    shop = await LentShop(rollback=None).break_web("secret", ERRORS)
    assert (shop.status.phase, shop.actions) == (Phase.AWAITING_APPROVAL, HELM_ROLLBACK)
    await shop.run(30, lambda: shop.pages)
    assert "your credentials" not in build_content(shop.pages[0]).text()
    shop.approve_requests()
    assert await shop.run(120, lambda: shop.status.execution.attempts)


async def test_a_veto_in_the_release_becomes_a_request_that_quotes_it():
    shop = await LentShop().break_web("secret", CRASH)
    shop.report(RollbackState.REFUSED, NEEDS_APPROVAL)
    await shop.await_decision()
    assert (shop.status.phase, shop.actions) == (Phase.AWAITING_APPROVAL, HELM_ROLLBACK), shop.status.message
    assert "the runner's words" in shop.status.plan.approval_reason


@pytest.mark.parametrize("reason", [NEEDS_APPROVAL, UNSAFE_ROLLBACK])
async def test_an_automatic_patch_replaces_a_rollback_that_would_do_more(reason):
    shop = await LentShop().break_web("image", CRASH)
    shop.report(RollbackState.REFUSED, reason)
    await shop.run(900, lambda: shop.status.phase.terminal)
    assert (shop.status.outcome, shop.actions, shop.pages) == (Outcome.REMEDIATED, {ActionName.ROLLBACK_ROLLOUT}, [])


@pytest.mark.parametrize(
    ("state", "reason", "text"),
    [
        (RollbackState.REFUSED, "ReleasePending", "the runner's words"),
        (RollbackState.INCOMPLETE, "", "the runner's words"),
        (None, "", "helm-runner of the operator is running"),
    ],
)
async def test_a_rollback_that_did_not_happen_pages_and_nothing_else_is_written(state, reason, text):
    shop = await LentShop().break_web("image", CRASH)
    if state:
        shop.report(state, reason)
    await shop.run(120)
    assert (shop.status.phase, len(shop.status.execution.attempts)) == (Phase.ESCALATED, 1)
    assert text in shop.pages[-1].message


class StatefulShop(LentShop):
    def install(self, kind, body, release="shop"):
        if kind == kinds.DEPLOYMENT:
            spec = {key: value for key, value in body["spec"].items() if key in ("replicas", "selector", "template")}
            kind, body = kinds.STATEFUL_SET, {"metadata": body["metadata"], "spec": spec | {"serviceName": "web"}}
        super().install(kind, body, release)


async def test_a_statefulsets_stuck_pod_is_still_replaced():
    shop = StatefulShop()
    shop.add("web", lambda container: CRASH if container.tag == "2" else {})
    shop.add_users("web")
    await shop.settle()
    upgraded = copy.deepcopy(shop.world.api.store.get(kinds.STATEFUL_SET, "shop", "web"))
    set_tag(upgraded["spec"]["template"])
    shop.world.api.change(kinds.STATEFUL_SET, "shop", "web", lambda _: upgraded, manager="helm")
    await shop.await_decision()
    assert shop.actions == {ActionName.ROLLBACK_ROLLOUT, ActionName.DELETE_POD}
