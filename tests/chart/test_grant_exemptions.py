"""The end-to-end suite's exemptions for unused permissions, compared with the roles that it installs."""

from e2e.harness.grants import listed, shipped


def test_every_exemption_covers_a_granted_permission():
    permissions = shipped()
    assert [exemption for exemption in listed() if not any(map(exemption.covers, permissions))] == []
