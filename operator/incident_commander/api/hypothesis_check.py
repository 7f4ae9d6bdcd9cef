"""The checks that a diagnosis applies to each hypothesis."""

from typing import Literal

from pydantic import Field

from incident_commander.api.meta import Model, ShortText


class HypothesisCheck(Model):
    """The result of one attempt to refute a hypothesis or its advice."""

    # With use_attribute_docstrings, pydantic would inspect every loaded module at start-up.
    name: Literal["StillTrue", "ExplainsSymptom", "DiffersFromBaseline", "AdviceSafe"] = Field(description="The check.")
    passed: bool = Field(
        description=(
            "False if the evidence contradicts the hypothesis or, for AdviceSafe, if the advice had to be amended."
        )
    )
    message: ShortText = Field(description="The observation that decided the check.")

    def __str__(self) -> str:
        failure = "amended" if self.name == "AdviceSafe" else "failed"
        return f"{self.name} {'passed' if self.passed else failure}"
