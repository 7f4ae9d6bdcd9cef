"""Checks proposed edits against one step of a plan, by rendering them."""

from collections.abc import Sequence
from dataclasses import dataclass

from incident_commander._fixes.gitops.build import Rendering
from incident_commander._fixes.gitops.manifests import Differences, Manifests
from incident_commander._fixes.gitops.objects import Identity, find_identity, has_value, identify
from incident_commander._fixes.gitops.scalars import FieldChange, flatten_object


@dataclass(frozen=True, slots=True)
class Goal:
    """The field changes that an edit must cause in one object, starting from a build."""

    manifests: Manifests
    start: Rendering
    target: Identity
    changes: Sequence[FieldChange]

    def is_met(self, build: Rendering) -> bool:
        """Return True if the build has the target with all planned values."""
        rendered = flatten_object(build.find(self.target))
        return bool(rendered) and all(has_value(rendered, change.keys, change.new) for change in self.changes)

    def list_references(self, build: Rendering) -> set[Identity]:
        """Return the objects of a build that the planned values name, such as an earlier ConfigMap."""
        values = [change.new for change in self.changes]
        return {key for key in build.objects if key.name in values}

    async def list_side_effects(self, build: Rendering) -> Differences:
        """Return what else differs from the start, apart from the settings that carry the edit to the target."""
        builds = [*self.start.iter_builds(), *build.iter_builds()]
        carriers = {key for other in builds for key in (identify(other.reconciler), *other.settings)}
        planned = {(find_identity(build.objects, self.target), change.keys) for change in self.changes}
        differences = await self.manifests.compare(self.start, build)
        return {at: change for at, change in differences.items() if at[0] not in carriers and at not in planned}
