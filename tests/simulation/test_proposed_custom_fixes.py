"""A proposer can use a team's Job template or field, if its owner offers it to proposals."""

import json
from types import SimpleNamespace

import pytest
import yaml

from incident_commander._processes.user_requests.fix_proposals.custom_fixes import list_custom_fixes
from incident_commander._processes.user_requests.fix_proposals.investigator import InvestigatorFixSession
from incident_commander._processes.user_requests.fix_proposals.request import FixStep
from incident_commander.api import kinds
from incident_commander.api.fix_proposal import FixVerdict
from incident_commander.api.names import ANNOTATION_OFFER
from incident_commander.api.plan import ActionName
from incident_commander.api.policy import Mode
from incident_rehearsal._simulator.behaviour import Behaviour, Exit
from incident_rehearsal._simulator.scenarios.scenario import Service
from incident_rehearsal._simulator.system import RehearsedSystem, build_policy
from tests.simulation import test_fix_proposals
from tests.simulation.test_fix_proposals import Shop
from tests.unit.fixes.planning.symptom_fix import MANIFESTS
from tests.unit.processes.executor.test_set_field import CLUSTER, LISTED, RESOURCE, SCALE, add_cluster

JOB_OFFER = {"proposals": True, "target": "Deployment/web", "parameters": {"DB": {"enum": ["orders"]}}}
FIELD_OFFER = {"proposals": True, "parameters": {"/spec/instances": {"minimum": 3, "maximum": 5}}}
FOR_RUNBOOK = {"proposals": False, "runbook": "other", "alerts": ["Other"]}
RUN = {"target": "deployment/web", "action": "RunJob", "parameters": {"template": "end-idle", "DB": "orders"}}
SET = {"target": "Cluster.v1.postgresql.cnpg.io/db", "action": "SetField", "parameters": SCALE}


@pytest.fixture(autouse=True)
def _list_the_field(monkeypatch):
    def build_system(*arguments, **options):
        return RehearsedSystem(*arguments, custom_fields=LISTED, **options)

    monkeypatch.setattr(test_fix_proposals, "RehearsedSystem", build_system)


class Team(Shop):
    """The template's Job ends the fault."""

    def __init__(self, **offer):
        super().__init__()
        policy = build_policy(Mode.AUTO, release_grace_seconds=0, auto_proposers=["bot"])
        self.world.edit(kinds.REMEDIATION_POLICY, None, "rehearsal", spec=policy.spec.to_json())
        self.runs = []
        job = Service(self.world, "shop", "fix", self._run_job, ("1",), 0)
        job.deploy()
        _, template = yaml.safe_load_all(MANIFESTS.replace("fix:1", f"{job.repository}:1"))
        template["metadata"]["annotations"][ANNOTATION_OFFER] = json.dumps(JOB_OFFER | {"check": ["ping"]} | offer)
        self.world.apply(kinds.CRON_JOB, "shop", template)
        cluster = add_cluster(self.world, annotations={ANNOTATION_OFFER: json.dumps(FIELD_OFFER | offer)})
        owner = RESOURCE | {"uid": cluster["metadata"]["uid"], "controller": True}
        self.world.api.change(
            kinds.DEPLOYMENT,
            "shop",
            "fix",
            lambda old: old | {"metadata": old["metadata"] | {"ownerReferences": [owner]}},
        )

    def _run_job(self, container):
        self.runs += container.pod["spec"]["containers"][0]["command"]
        self.has_fault &= self.runs[-1] == "ping"
        return Behaviour(exit_after=2.0, exit=Exit(0))

    async def refuse(self, *steps):
        name = f"fix-{self.world.clock.now().timestamp():.0f}"
        self.submit(*map(store, steps), name=name, incident=self.incident.metadata.name)
        return (await self.finish(name)).reason


def store(step):
    return FixStep(**step).to_step().to_json()


async def test_the_investigator_finds_and_proposes_a_job_that_ends_the_outage():
    team = await Team().escalate()
    clock, scrubber = SimpleNamespace(now=team.world.clock.now, sleep=team.wait), SimpleNamespace(scrub=lambda v: v)
    session = InvestigatorFixSession(team.world.cluster(), clock, "bot", team.incident, scrubber)
    await session.prepare([])
    job, field = session.briefing["customFixes"]
    assert (job["parameters"], field["target"]) == ({"template": "end-idle", "DB": {"enum": ["orders"]}}, SET["target"])
    assert await list_custom_fixes(team.world.cluster(), "shop", [ActionName.RUN_JOB]) == [job]
    for call in (("preview_fix", {"steps": [RUN]}), ("propose_fix", {"reason": "Sessions are idle"})):
        status, result = await session.call(*call)
        assert status == "Ok", result
    await team.wait(120)
    (permission,) = team.incident.status.approval.permissions
    assert (team.runs, permission.verb, permission.resource) == ([], "create", "jobs")
    team.decide("Approve")
    status = await team.finish(session.submitted)
    assert (team.runs, status.verdict) == (["ping", "end-idle"], FixVerdict.REMEDIATED), status.message


async def test_a_field_is_set_after_approval_and_measured():
    team = await Team().escalate()
    team.submit(store(SET), incident=team.incident.metadata.name)
    await team.wait(60)
    assert team.status().verdict is None, team.status().message
    team.decide("Approve")
    status = await team.finish()
    assert (status.verdict, team.world.api.get(CLUSTER, "shop", "db")["spec"]["instances"]) == (
        FixVerdict.UNVERIFIED,
        4,
    )


async def test_an_offer_to_a_runbook_cannot_be_proposed():
    team = await Team(**FOR_RUNBOOK).escalate()
    assert await list_custom_fixes(team.world.cluster(), "shop") == []
    current_value = SET | {"parameters": SCALE | {"value": "3"}}
    assert [await team.refuse(step) for step in (RUN, SET, current_value)] == ["NotOffered"] * 3


async def test_a_proposal_stays_within_the_offer():
    team = await Team().escalate()
    for reason, steps in [
        ("BadParameter", [RUN | {"parameters": RUN["parameters"] | {"DB": "users"}}]),
        ("NotOffered", [RUN | {"target": "deployment/fix"}]),
        ("NotOffered", [SET | {"parameters": SCALE | {"value": "9"}}]),
        ("StepOrder", [RUN, SET]),
    ]:
        assert await team.refuse(*steps) == reason
