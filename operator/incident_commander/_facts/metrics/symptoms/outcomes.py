"""Recognise from names and matchers whether a series counts failures or successes. Pure."""

import enum
import re
from contextlib import suppress

from incident_commander._facts.metrics.symptoms import tree
from incident_commander._facts.promql.selectors import METRIC_NAME
from incident_commander._facts.promql.syntax import Binary, Matcher, Node, PromQLError, Selector

STATUS_CODE = re.compile(r"[\^(]*(?:[1-5]|\[[-1-5]+\]|[1-5](?:\|[1-5])+\))(?:[\d.xX]{2}(?![\w.])|\.[*+{]|\[|\\d)")
"""The start of an HTTP status code, or of a pattern for some."""
CLIENT_ERROR = (
    "4[0-9x]{2}|client_?errors?|bad_?requests?|not_?found|unauth[a-z]*|forbidden|[a-z_]*denied|rate_?limited"
    "|resource_?exhausted|invalid_?argument|already_?exists|failed_?precondition|out_?of_?range"
)
GRPC_CLIENT_ERROR_NUMBERS = "1|3|5|6|7|9|11|16"

_OUTCOME_LABEL = re.compile(r"code|status|outcome|result|error|exception|success|failed|classification|response_flags")
_OTHER_CODE_LABEL = re.compile(r"(?!.*(?:rpc|http|status|response|reply|error|return|result|exit)).+_code")
_FAILURE = (
    "[45][0-9x]{2}|err|error(?:s|ed)?|fail(?:s|ed|ures?)?|exceptions?|faults?|time(?:d_?)?outs?|panics?|bad|unavailable"
    "|unsuccessful|reject(?:s|ed|ions)|refused|drop(?:s|ped)|abort(?:s|ed)|declined|lost|dead_?letter(?:s|ed)?"
    f"|{CLIENT_ERROR}"
)
_SUCCESS = "[123][0-9x]{2}|ok|success(?:es|ful)?|succeeded|good|passed|no_?error"
_COMPLETION = "completed?|done|finished|served|delivered|processed|accepted|acked"
"""Words for successes in a numerator. In a denominator, they often include failures."""


class Outcome(enum.IntEnum):
    """The outcome that a series counts. The value is the direction in which its share gets worse."""

    FAILURE = 1
    SUCCESS = -1
    ANY = 0


def is_outcome(label: str, value: str) -> bool:
    """Return True if a label, given a value or pattern, describes the response rather than the request or server."""
    if label in ("le", METRIC_NAME) or _OTHER_CODE_LABEL.fullmatch(label):
        return False
    return bool(_OUTCOME_LABEL.search(label) or STATUS_CODE.match(value))


def is_success(label: str, value: str) -> bool:
    """Return True if a label's value is a conventional name for a request that succeeded."""
    if "success" in label or label == "ok":
        return value.lower() in ("true", "yes", "1")
    if _has_word(label, _FAILURE) or label == "response_flags":
        return value.lower() in ("", "-", "none", "nil", "false", "no", "0")
    numbers = "[123]" if label.endswith("class") else "0" if re.search("rpc|exit", label) else "200"
    return bool(re.fullmatch(f"(?:status_code_)?(?:{_SUCCESS}|{_COMPLETION}|{numbers})", value.lower()))


def build_client_error_matcher(label: str) -> Matcher:
    """Select the client errors among an outcome label's values."""
    numbers = "|4" if label.endswith("class") else f"|{GRPC_CLIENT_ERROR_NUMBERS}|8" if "rpc" in label else ""
    return Matcher(label, "=~", f"(?i){CLIENT_ERROR}{numbers}")


def is_client_error_metric(name: str) -> bool:
    """Return True for a metric such as ``responses_4xx_total``."""
    return _has_word(name, CLIENT_ERROR)


def classify_share(part: Node, total: Node) -> Outcome:
    """Return which of the total's events the part counts, or ``ANY`` unless the total has both outcomes."""
    if isinstance(part, Binary) and part.operator == "-":
        is_complement = _classify_all(part.left, total) is Outcome.ANY
        return Outcome(-classify_share(part.right, total)) if is_complement else Outcome.ANY
    if set(map(_classify_total, tree.list_selectors(total))) in ({Outcome.FAILURE}, {Outcome.SUCCESS}):
        return Outcome.ANY
    return _classify_all(part, total)


def _classify_all(part: Node, total: Node) -> Outcome:
    totals = [set(selector.matchers) for selector in tree.list_selectors(total)]
    shared = set.intersection(*totals) if totals else set()
    selectors = tree.list_selectors(part)
    # A default such as "or 0 * total" has no outcome of its own.
    outcomes = {_classify_part([m for m in s.matchers if m not in shared]) for s in selectors} - {Outcome.ANY}
    return outcomes.pop() if len(outcomes) == 1 else Outcome.ANY


def _classify_part(matchers: list[Matcher]) -> Outcome:
    outcomes = set(map(_classify_matcher, matchers))
    return next(outcome for outcome in Outcome if outcome in outcomes or outcome is Outcome.ANY)


def _classify_total(selector: Selector) -> Outcome:
    """Classify a denominator, which may leave out some responses, such as client errors, and still be a total."""
    exclusive = [
        m
        for m in selector.matchers
        if (m.label == METRIC_NAME and _has_word(m.value, f"(?:{_FAILURE}|{_SUCCESS})(?:[_.]total|[_.]count)?$"))
        or (is_outcome(m.label, m.value) and _admits_success(m) != _admits_failure(m))
    ]
    return _classify_part(exclusive)


def _classify_matcher(matcher: Matcher) -> Outcome:
    label, _, value = matcher
    if label == METRIC_NAME:
        is_good = _has_word(value, f"{_SUCCESS}|{_COMPLETION}")
        return Outcome.FAILURE if _has_word(value, _FAILURE) else Outcome.SUCCESS if is_good else Outcome.ANY
    if label == "le":
        return Outcome.ANY if "Inf" in value else Outcome.SUCCESS
    if is_outcome(label, value) or all(re.fullmatch(f"{_FAILURE}|{_SUCCESS}", v) for v in value.lower().split("|")):
        return Outcome.SUCCESS if _admits_success(matcher) else Outcome.FAILURE
    return Outcome.ANY


def _admits_success(matcher: Matcher) -> bool:
    """Return True if a matcher names a success, or excludes only failures."""
    positive = matcher._replace(operator="=~" if "~" in matcher.operator else "=")
    values = ["200", *(["302"] if matcher == positive else []), "2xx", "", *re.split("[|()]+", matcher.value)]
    names_success = any(is_success(matcher.label, value) and _admits(positive, value) for value in values)
    if matcher != positive and STATUS_CODE.match(matcher.value):
        return _admits(matcher, "200") and _admits(matcher, "2xx")
    return names_success == (matcher == positive)


def _admits_failure(matcher: Matcher) -> bool:
    words = [word for word in re.split("[|()]+", matcher.value) if word and not is_success(matcher.label, word)]
    values = ["500", "503", "5xx", "error", *(word for word in words if word.replace("_", "").isalnum())]
    return any(_admits(matcher, value) for value in values)


def _admits(matcher: Matcher, value: str) -> bool:
    with suppress(PromQLError):
        return matcher.matches({matcher.label: value})
    return False


def _has_word(name: str, pattern: str) -> bool:
    words = re.sub("(?<=[a-z])(?=[A-Z])", "_", name).lower()
    return bool(re.search(f"(?:^|[_.:])(?:{pattern})(?:$|[_.:])", words))
