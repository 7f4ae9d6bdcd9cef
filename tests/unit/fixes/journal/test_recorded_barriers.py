"""How the revision log retains `ask` and `never`."""

import pytest

from incident_commander._core.ports.revision_records import Observed
from incident_commander._fixes.journal.revision_log import MAX_TEMPLATES, RevisionLog, find_common_records, parse_log
from tests.unit.reporting.history.test_revision_records import NOW, identify

pytestmark = pytest.mark.parametrize("barrier", [Observed.DECLARED_ASK, Observed.DECLARED_NEVER], ids=lambda b: b.name)


def test_a_barrier_survives_storage_a_rollback_and_a_retry(barrier):
    log = RevisionLog(identify(2), NOW, {identify(1): Observed.SERVED, identify(2): barrier})
    for version in (1, 2, 3):
        log.switch(identify(version), NOW, by_user=True)
        log = parse_log(log.serialise())
    assert [barrier in log.templates[identify(version)] for version in (1, 2, 3)] == [False, True, False]


def test_one_journal_is_enough_to_keep_a_barrier(barrier):
    template = identify(1)
    seen, missed = (RevisionLog(template, NOW, {template: Observed.SERVED | f}).serialise() for f in (barrier, 0))
    for logs in ((seen, missed), (missed, seen)):
        assert find_common_records(*logs) == {template.digest: Observed.SERVED | barrier}


def test_many_bad_releases_do_not_evict_the_one_that_served_with_a_barrier(barrier):
    good = identify(0)
    log = RevisionLog(good, NOW, {good: Observed.SERVED | barrier})
    for version in range(1, 3 * MAX_TEMPLATES):
        log.switch(identify(version), NOW, by_user=True)
        log.switch(good, NOW, by_user=False)
    assert log.templates[good] == Observed.SERVED | barrier
