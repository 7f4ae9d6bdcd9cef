"""The grouping of commands by task, for ``--help`` and the command reference."""

from typing import Any

from typer.core import TyperGroup

from incident_commander._cli.flags import normalize_arguments

SECTIONS = {
    "Emergency stop": ("stop", "resume", "breaker"),
    "Respond to an Incident": (
        *("list", "show", "approve", "reject", "undo", "revert", "propose", "allow"),
        *("claim", "snooze", "note", "close", "trigger", "console"),
    ),
    "Find the cause": (
        *("diagnose", "changes", "timeline", "similar", "forecast"),
        *("investigate", "ask", "bundle", "mcp"),
    ),
    "Releases and GitOps": ("release", "lend", "proposal", "pauses"),
    "Review and audit": ("report", "feedback", "scorecard", "verify", "audit", "memory"),
    "Set up and test": (
        *("demo", "docs", "doctor", "policy", "check-model", "rehearse", "rules", "runbook"),
        *("notify", "crds", "preset", "keys", "keygen"),
    ),
    "Server processes": (
        "run",
        "coordinator",
        "executor",
        "helm-runner",
        "gateway",
        "agent",
        "scanner",
        "detector",
        "investigator",
        "mcp-server",
        "renderer",
    ),
}


class TaskGroup(TyperGroup):
    """A command group whose help lists the commands under ``SECTIONS``."""

    # Click's types are not named, because newer versions of Typer vendor Click.
    def parse_args(self, ctx: Any, args: list[str]) -> list[str]:
        """Accept kubectl's spellings of options in every command."""
        return super().parse_args(ctx, normalize_arguments(self, args))

    def format_commands(self, ctx: Any, formatter: Any) -> None:
        """Write each section that has commands, with the summaries aligned across sections."""
        width = max(map(len, self.commands), default=0)
        unlisted = sorted(set(self.commands).difference(*SECTIONS.values()))
        for title, names in (*SECTIONS.items(), ("Other commands", unlisted)):
            rows = [
                (name.ljust(width), " ".join((self.commands[name].help or "").split("\n\n")[0].split()))
                for name in names
                if name in self.commands and not self.commands[name].hidden
            ]
            if rows:
                with formatter.section(title):
                    formatter.write_dl(rows)
