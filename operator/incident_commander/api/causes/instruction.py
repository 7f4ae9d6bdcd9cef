"""An advice template that ends in a shell command."""

from typing import Self


class Instruction(str):
    """Advice rendered as ``text: command``. Reports read the fields; Runbooks store the rendered string."""

    __slots__ = ("action", "command", "text")

    text: str
    action: str
    """The text without the description of the problem."""
    command: str

    def __new__(cls, text: str, command: str = "") -> Self:
        """Render the advice and attach the fields."""
        instruction = super().__new__(cls, f"{text}: {command}" if command else text)
        instruction.text, instruction.action, instruction.command = text, text, command
        return instruction

    @classmethod
    def for_problem(cls, problem: str, action: str, command: str = "") -> Self:
        """Build advice that describes the problem before the next step."""
        instruction = cls(f"{problem} {action}", command)
        instruction.action = action
        return instruction

    @classmethod
    def of(cls, advice: str) -> Instruction:
        """Return the advice as an Instruction. A plain string has no command."""
        return advice if isinstance(advice, Instruction) else cls(advice)
