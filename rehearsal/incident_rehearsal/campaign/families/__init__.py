"""Fault families by name."""

from __future__ import annotations

from collections.abc import Mapping

from incident_rehearsal.campaign.families import (
    _crowds,
    _custom_fixes,
    _requests,
    _reverts,
    _side_effects,
    capacity,
    edits,
    external,
    jobs,
    nodes,
    processes,
    releases,
    safeguards,
)
from incident_rehearsal.campaign.families.family import Family

FAMILIES: Mapping[str, Family] = {
    family.name: family
    for module in (
        releases,
        edits,
        processes,
        capacity,
        jobs,
        nodes,
        external,
        safeguards,
        _requests,
        _custom_fixes,
        _crowds,
        _side_effects,
        _reverts,
    )
    for family in module.FAMILIES
}
