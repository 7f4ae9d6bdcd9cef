"""Fault families by name."""

from collections.abc import Mapping

from incident_rehearsal._campaign.families import (
    capacity,
    crowds,
    custom_fixes,
    delegated,
    edits,
    external,
    jobs,
    lasting,
    nodes,
    processes,
    releases,
    requests,
    safe_fixes,
    safeguards,
    workers,
)
from incident_rehearsal._campaign.families.family import Family
from incident_rehearsal._campaign.families.unweighted import proposals, reverts, side_effects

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
        requests,
        custom_fixes,
        crowds,
        side_effects,
        reverts,
        proposals,
        workers,
        safe_fixes,
        delegated,
        lasting,
    )
    for family in module.FAMILIES
}
ROTATION = tuple(family for family in FAMILIES.values() if family.is_rotated and family not in proposals.FAMILIES)
"""The families that consecutive seeds cycle through. The others run by name, or come with proposals of their own."""
