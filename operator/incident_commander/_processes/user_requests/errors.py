"""The errors raised when a decision is refused. Nothing has been written when one is raised."""

from incident_commander.errors import Refusal
lazy from incident_commander.api.incident import Incident


class DecisionRefused(Refusal):
    """A refused decision. ``reason`` is the name of the subclass.

    ``command`` is the CLI subcommand, with any flags, that follows the ``advice``.
    """

    def __init__(self, message: str, advice: str = "check the Incident", command: str = "show") -> None:
        super().__init__(type(self).__name__, message)
        self.advice, self.command = advice, command

    def describe_next_step(self, incident: Incident, program: str) -> str:
        """Return the advice with its complete command line."""
        if not self.command:
            return self.advice
        subcommand, *flags = self.command.split()
        arguments = [program, subcommand, incident.metadata.name, f"-n {incident.metadata.namespace}", *flags]
        return f"{self.advice}: `{' '.join(arguments)}`"


class InvalidRequest(DecisionRefused):
    """The request is malformed, whatever the state of the Incident."""


class StaleRequest(DecisionRefused):
    """The Incident, plan or target is no longer the one that the user saw."""


class AlreadyDecided(DecisionRefused):
    """A decision of this kind is already recorded."""


class ClaimHeld(DecisionRefused):
    """A user's claim blocks the decision."""


class NotApplicable(DecisionRefused):
    """The Incident's state does not allow the decision."""


class PlanRefused(DecisionRefused):
    """The plan fails an integrity check or a guard."""


class PermissionMissing(DecisionRefused):
    """The plan needs an approver who could make its writes directly, and this user could not."""
