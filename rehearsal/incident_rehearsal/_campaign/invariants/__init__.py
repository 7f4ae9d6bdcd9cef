"""Safety and liveness invariants, judged from the simulated API server and world.

They restate the operator's rules instead of calling its guards, so that a defect in a guard cannot hide itself.
"""

from incident_rehearsal._campaign.invariants.monitor import InvariantMonitor

__all__ = ["InvariantMonitor"]
