"""Fault families by name."""

from __future__ import annotations

from collections.abc import Mapping

from incident_rehearsal.campaign.families import (
    _crowds,
    _custom_fixes,
    _delegated,
    _requests,
    _safe_fixes,
    _workers,
    capacity,
    edits,
    external,
    jobs,
    nodes,
    processes,
    releases,
    safeguards,
)
from incident_rehearsal.campaign.families._unweighted import proposals, reverts, side_effects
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
        side_effects,
        reverts,
        proposals,
        _workers,
        _safe_fixes,
        _delegated,
    )
    for family in module.FAMILIES
}
ROTATION = tuple(family for family in FAMILIES.values() if family.is_rotated and family not in proposals.FAMILIES)
"""The families that consecutive seeds cycle through. The others run by name, or come with proposals of their own."""
