"""Releases of Helm."""

import pytest

from incident_commander._facts.bundles.pasted.releases import RELEASE
from tests.unit.facts.bundles.pastes import objects, only

HISTORY = """\
$ helm history proxy -n edge
REVISION\tUPDATED                 \tSTATUS         \tCHART       \tAPP VERSION\tDESCRIPTION
15      \tMon Jun 15 11:02:45 2026\tdeployed       \tproxy-9.10.1\t2.3.1      \tUpgrade complete
16      \t{at}\tpending-upgrade\tproxy-9.11.0\t2.3.3      \tPreparing upgrade
"""


def test_an_upgrade_that_was_cut_off_is_stuck() -> None:
    release = only(HISTORY.format(at="Fri Jun 19 14:07:31 2026"), RELEASE)
    assert (release["metadata"]["namespace"], release["metadata"]["name"]) == ("edge", "proxy")
    assert release["status"]["conditions"][0]["type"] == "Stalled"


def test_an_upgrade_that_has_just_begun_is_not() -> None:
    assert "conditions" not in only(HISTORY.format(at="Tue Jun 23 06:58:00 2026"), RELEASE)["status"]


def test_all_releases_have_a_row() -> None:
    text = """\
$ helm ls -A
NAME\tNAMESPACE\tREVISION\tUPDATED                                \tSTATUS  \tCHART    \tAPP VERSION
web \tshop     \t3       \t2026-06-19 14:07:31.123456 +0000 UTC   \tfailed  \tweb-1.0.0\t1.0
api \tshop     \t1       \t2026-06-19 14:07:31.123456 +0000 UTC   \tdeployed\tapi-1.0.0\t1.0
"""
    assert [one["status"]["phase"] for one in objects(text, RELEASE)] == ["failed", "deployed"]


@pytest.mark.parametrize("command", ["$ helm status web -n shop\n", "$ helm upgrade web ./chart\n", ""])
def test_the_state_of_one_tells_why_it_failed(command: str) -> None:
    text = f"""\
{command}NAME: web
LAST DEPLOYED: Mon Jun 22 08:30:12 2026
NAMESPACE: shop
STATUS: failed
REVISION: 3
DESCRIPTION: Upgrade "web" failed: timed out waiting for the condition
"""
    release = only(text, RELEASE)
    assert release["metadata"]["namespace"] == "shop"
    assert "timed out" in release["status"]["message"]
