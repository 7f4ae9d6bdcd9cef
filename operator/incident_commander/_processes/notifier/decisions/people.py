"""The mapping from chat accounts to Kubernetes users, which only administrators may edit. Pure."""

from collections.abc import Mapping

from incident_commander.errors import ConfigurationError

_SYSTEM = "system:"
"""Prefix of Kubernetes system identities, including the operator's ServiceAccounts."""


def parse_user_mapping(entries: object) -> Mapping[tuple[str, str], str]:
    """Parse a list such as ``[{user: ann@example.com, slack: T012/U034}]`` into user names by chat and account.

    Raises ``ConfigurationError`` for a malformed entry, a duplicate account or a system identity.
    """
    if not entries:
        return {}
    if not isinstance(entries, list):
        raise ConfigurationError("the value must be a list, for example `[{user: ann@example.com, slack: T012/U034}]`")
    people: dict[tuple[str, str], str] = {}
    for number, entry in enumerate(entries, 1):
        if not isinstance(entry, dict) or not all(isinstance(value, str) and value for value in entry.values()):
            raise ConfigurationError(f"entry {number} must be a map of strings, such as `user: ann@example.com`")
        user = entry.get("user", "")
        if not user or user.startswith(_SYSTEM):
            raise ConfigurationError(f"entry {number}: user is {user!r}; it must be the name of a person")
        for chat, person in entry.items():
            if chat == "user":
                continue
            if (chat, person) in people:
                raise ConfigurationError(f"entry {number}: {chat} {person} is already mapped to {people[chat, person]}")
            people[chat, person] = user
    return people
