"""The recorded blast radius of a plan: everything it affects besides the objects that its steps write."""

import enum
from typing import Annotated

from pydantic import Field

from incident_commander.api.meta import Model, ShortText

MAX_DEPENDANTS = 64
MAX_NAMES = 16


class Dependency(enum.StrEnum):
    """How a workload depends on a written object."""

    READER = "Reader"
    """Reads the ConfigMap."""
    VOLUME_USER = "VolumeUser"
    """Mounts the PersistentVolumeClaim."""
    SCALE_TARGET = "ScaleTarget"
    """Is scaled by the HorizontalPodAutoscaler."""
    BACKEND = "Backend"
    """Is selected by the Service, before or after the write."""
    CLIENT = "Client"
    """Is configured with the address of the Service."""
    OWNER = "Owner"
    """Controls the pod or Job."""
    CALLER = "Caller"
    """Calls the workload through a Service that is not written."""
    OPERAND = "Operand"
    """Belongs to the custom resource."""
    CONSTRAINED = "Constrained"
    """Is subject to the NetworkPolicy, ResourceQuota or LimitRange."""


class AffectedWorkload(Model):
    """A workload that a plan affects without writing to it."""

    kind: ShortText
    """Kind of the workload."""
    namespace: ShortText
    """Namespace of the workload."""
    name: ShortText
    """Name of the workload."""
    dependency: Dependency
    healthy: bool
    """Whether none of its pods was failing when the plan was made."""

    def __str__(self) -> str:
        """Return ``Kind/name``."""
        return f"{self.kind}/{self.name}"


Names = Annotated[list[ShortText], Field(max_length=MAX_NAMES)]


class BlastRadius(Model):
    """Everything a plan affects besides the objects that its steps write. Empty fields are omitted."""

    dependants: Annotated[list[AffectedWorkload], Field(max_length=MAX_DEPENDANTS)] | None = None
    """Workloads that read or depend on a written object."""
    omitted_dependants: Annotated[int, Field(ge=1)] | None = None
    """Number of further dependants. Guards cover them; verification cannot, and is Inconclusive."""
    pods_replaced: Annotated[int, Field(ge=1)] | None = None
    """Number of pods that are replaced or removed."""
    min_ready_pods: Annotated[int, Field(ge=0)] | None = None
    """Fewest ready pods that the approver accepts. Set only if below minHealthyPercent or a PodDisruptionBudget."""
    local_data: Names | None = None
    """Mount paths of emptyDir volumes whose data is lost with those pods."""
    pending_config: Names | None = None
    """ConfigMaps and Secrets, as Kind/name, with edits that take effect when the pods are replaced."""
    untested_config: Names | None = None
    """ConfigMaps with edits since which every started pod has failed."""
