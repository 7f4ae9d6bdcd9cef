"""What the coordinator retains and reads again after an Incident."""

from incident_commander._fixes.journal.memory import Memory
from incident_commander.api.incident import Outcome
from incident_rehearsal._simulator.system import COORDINATOR
from tests.simulation.test_blast_radius import Shop, crashes_in_release_2


async def test_a_fix_opens_no_new_journal_reader_and_leaves_no_votes(monkeypatch):
    shop = Shop()
    web = shop.deploy("web", crashes_in_release_2)
    await shop.wait()
    for component in shop.system.engine.components.values():
        component.process = component.process or component.factory()
    created, initialise = [], Memory.__init__
    monkeypatch.setattr(Memory, "__init__", lambda *a, **options: created.append(a) or initialise(*a, **options))
    web.roll_out(tag="2")
    assert (await shop.result()).outcome is Outcome.REMEDIATED
    assert not created
    assert not shop.system.engine.components[COORDINATOR].process._vote_cache
