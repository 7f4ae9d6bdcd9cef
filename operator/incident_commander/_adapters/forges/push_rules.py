"""Evaluate each forge's push rules for the branch and commit of a pull request."""

from collections.abc import Sequence

import re2

from incident_commander._core.ports import Object
from incident_commander._core.ports.forge_access import Access
from incident_commander._facts.kube import fields

_BRANCH, _MESSAGE = ("branch names", "branchPrefix"), ("commit messages", "commitMessage")
_GITHUB_OPERATORS = {"starts_with": r"\A{}", "ends_with": r"{}\z", "contains": "{}"}
_GLOB_TOKENS = {"**": ".*", "*": "[^/]*", "?": "[^/]", "{": "(?:", ",": "|", "}": ")"}


def check_github_rules(
    access: Access, own: Sequence[Object], base: Sequence[Object], branch: str, message: str, *, is_app: bool
) -> None:
    """Add the results for the rulesets of the new branch and of the base branch."""
    inherited = [
        rule for rule in base if rule not in own and rule.get("type") not in ("creation", "branch_name_pattern")
    ]
    for rule in (*own, *inherited):
        kind, pattern = rule.get("type"), fields.text(rule, "parameters", "pattern")
        if template := _GITHUB_OPERATORS.get(fields.text(rule, "parameters", "operator")):
            pattern = template.format(re2.escape(pattern))
        negate = bool(fields.flag(rule, "parameters", "negate"))
        if kind == "branch_name_pattern":
            _check_pattern(access, _BRANCH, pattern, branch, negate=negate)
        elif kind == "commit_message_pattern":
            _check_pattern(access, _MESSAGE, pattern, message, negate=negate)
        elif kind == "creation":
            access.violations.append("a ruleset restricts creating the branch; set branchPrefix, or allow a bypass")
        elif kind == "required_signatures" and not is_app:
            access.violations.append("commits must be signed; use a GitHub App, whose commits GitHub signs")
        elif pattern:
            access.unverified.append(f"the rule {kind}")


def check_gitlab_rules(access: Access, rules: Object | None, branch: str, message: str) -> None:
    """Add the results for a project's push rules. GitLab matches messages in multiline mode."""
    _check_pattern(access, _BRANCH, fields.text(rules, "branch_name_regex"), branch)
    for key, negate in (("commit_message_regex", False), ("commit_message_negative_regex", True)):
        _check_pattern(access, _MESSAGE, fields.text(rules, key), message, negate=negate, flags="(?m)")
    if fields.flag(rules, "reject_non_dco_commits") and "\nSigned-off-by: " not in message:
        access.violations.append("commits must be signed off; add a Signed-off-by line to commitMessage")
    others = ("reject_unsigned_commits", "author_email_regex", "file_name_regex")
    access.unverified += [f"the rule {key}" for key in others if fields.value(rules, key)]


def check_gitea_rules(access: Access, rules: Sequence[Object], branch: str, base: str, *, can_sign: bool) -> None:
    """Add the results for branch protection rules. They are sorted by priority, and the first match applies."""
    own, target = (next((rule for rule in rules if _is_protected(name, rule)), {}) for name in (branch, base))
    if own and not own.get("enable_push"):
        access.violations.append(f"branch protection {own.get('rule_name')} forbids pushing; set branchPrefix")
    elif own.get("enable_push_whitelist"):
        access.unverified.append(f"the allowlist of branch protection {own.get('rule_name')}")
    if own.get("require_signed_commits") or target.get("require_signed_commits"):
        if can_sign:
            access.unverified.append("whether Gitea signs this account's commits")
        else:
            access.violations.append("commits must be signed; configure [repository.signing] in Gitea")


def _is_protected(branch: str, rule: Object) -> bool:
    tokens = re2.findall(r"\*\*|\[[^]]+\]|.", fields.text(rule, "rule_name"))
    parts = (_GLOB_TOKENS.get(t) or (t.replace("[!", "[^") if len(t) > 1 else re2.escape(t)) for t in tokens)
    return bool(_search(f"^(?:{''.join(parts)})$", branch))


def _check_pattern(
    access: Access, subject: tuple[str, str], pattern: str, text: str, *, negate: bool = False, flags: str = ""
) -> None:
    if not pattern:
        return
    if (is_match := _search(flags + pattern, text)) is None:
        access.unverified.append(f"the pattern for {subject[0]}")
    elif is_match == negate:
        access.violations.append(f"{subject[0]} must {'not ' * negate}match {pattern[:200]}; set {subject[1]}")


def _search(pattern: str, text: str) -> bool | None:
    """Return None for an invalid pattern."""
    options = re2.Options()
    options.log_errors = False
    try:
        return re2.search(pattern, text, options) is not None
    except re2.error:
        return None
