"""Secret detection patterns. The group ``secret`` is redacted or, without that group, the whole match.

Every pattern runs in linear time: repetitions are bounded and never precede a searched name. Vendor token formats come
from vendor documentation and the rules of gitleaks and GitHub secret scanning.
"""

import re
from dataclasses import dataclass

from incident_commander._facts.redaction.commands import COMMANDS, STATEMENTS
from incident_commander._facts.redaction.files import FILE_FORMATS
from incident_commander._facts.redaction.forms import ENCODED, LABELLED_SECRETS, MARKUP
from incident_commander._facts.redaction.named import (
    AMBIGUOUS_NAME,
    AMBIGUOUS_NAME_HINTS,
    NAME_ENDS,
    NAMED,
    NO_VALUE,
    PROSE_SECRETS,
)
from incident_commander._facts.redaction.sentences import SENTENCES
from incident_commander._lazy_regex import compile_lazily

HIDDEN = re.compile("\ue000(\\d+)\ue001")
"""The sentinel that replaces a redacted span while the remaining patterns run."""


@dataclass(frozen=True, slots=True)
class Pattern:
    """A pattern for one kind of secret.

    Every match contains one of the lowercase ``hints`` or, if there are none, a sensitive name. ``outline`` is a faster
    prefilter for lowercased ASCII text.
    """

    kind: str
    regex: re.Pattern[str]
    hints: tuple[str, ...] = ()
    outline: re.Pattern[str] | None = None


def _pattern(kind: str, regex: str, hints: str = "", flags: int = 0, outline: str = "") -> Pattern:
    """Define a pattern for one kind of secret. ``hints`` holds pipe-separated substrings for prefiltering."""
    return Pattern(
        kind,
        compile_lazily(regex, flags),
        tuple(hints.split("|")) if hints else (),
        compile_lazily(outline) if outline else None,
    )


_SCHEMES = "bearer|basic|token|digest|negotiate|api-?key|sharedkey|key"

PATTERNS: tuple[Pattern, ...] = (
    _pattern(
        "jwt", r"(?<![A-Za-z0-9_-])eyJ[A-Za-z0-9_-]{6,4000}\.eyJ[A-Za-z0-9_-]{6,8000}\.[A-Za-z0-9_-]{0,2000}", "eyj"
    ),
    _pattern(
        "url-password",
        r"[a-zA-Z][a-zA-Z0-9+.-]{1,20}://[^\s/:@\"'<>]{0,200}:"
        r"(?P<secret>(?!\ue000)[^\s/@\"'<>]{1,400}(?:@[^\s/@\"'<>?&=,:]{1,100}(?=@)|/[^\s/@\"'<>]{1,100}){0,3})"
        r"@(?=[\w\[.$-])",
        "://",
    ),
    _pattern(
        "dsn-password",
        r"(?<![\w/.\[-])[\w.-]{1,64}:(?P<secret>(?!\ue000)[^\s:@/\"']{1,200})@(?:tcp|unix)\(",
        "@tcp(|@unix(",
    ),
    _pattern(
        "webhook-url",
        r"https://(?:hooks\.slack\.com/(?:services|workflows)|discord(?:app)?\.com/api/webhooks"
        r"|[\w.-]{1,80}\.webhook\.office\.com)/(?P<secret>[\w/@-]{10,400})",
        "hooks.slack.com|/api/webhooks|webhook.office.com",
    ),
    _pattern("aws-key", r"(?<![A-Za-z0-9])(?:AKIA|ASIA|ABIA|ACCA)[A-Z0-9]{16}(?![A-Za-z0-9])", "akia|asia|abia|acca"),
    _pattern(
        "google-key",
        r"(?<![\w-])AIza[0-9A-Za-z_-]{35}(?![\w-])|(?<![\w.])ya29\.[0-9A-Za-z_-]{20,400}",
        "aiza|ya29.",
    ),
    _pattern(
        "vendor-token",
        r"(?<![A-Za-z0-9])(?:gh[pousr]_[A-Za-z0-9]{30,255}|github_pat_\w{20,255}|gl(?:pat|dt|rt|ptt)-[\w-]{16,255}"
        r"|xox[abeoprs]-[\w-]{10,400}|xapp-[\w-]{10,400}|[sr]k_(?:live|test)_[A-Za-z0-9]{10,255}"
        r"|whsec_[A-Za-z0-9]{16,255}|npm_[A-Za-z0-9]{30,60}|pypi-[\w-]{40,400}|do[opr]_v1_[a-f0-9]{40,80}"
        r"|SG\.[\w-]{16,40}\.[\w-]{16,80}|hv[sbr]\.[\w-]{20,400}|sk-(?:proj-|ant-|svcacct-)?[\w-]{24,400}"
        r"|dckr_pat_[\w-]{20,60}|shpat_[a-f0-9]{32}|glsa_\w{32,60}|lin_api_[A-Za-z0-9]{32,60}"
        r"|GOCSPX-[\w-]{20,60}|hf_[A-Za-z0-9]{30,60}|[A-Za-z0-9]{14}\.atlasv1\.[\w-]{40,100}"
        r"|\d{8,10}:AA[\w-]{33}(?![\w-])|AGE-SECRET-KEY-1[0-9A-Z]{40,80})",
        "ghp_|gho_|ghu_|ghs_|ghr_|github_pat_|glpat-|gldt-|glrt-|glptt-|xox|xapp-|k_live_|k_test_|whsec_|npm_|pypi-|"
        "_v1_|sg.|hvs.|hvb.|hvr.|sk-|dckr_pat_|shpat_|glsa_|lin_api_|age-secret-key-|"
        "gocspx-|hf_|.atlasv1.|:aa",
    ),
    _pattern(
        "password-hash",
        r"\$(?:2[abxy]\$\d\d\$[./A-Za-z0-9]{53}|[156y]\$[^\s$]{1,64}\$[./A-Za-z0-9]{20,120}"
        r"|apr1\$[^\s$]{1,16}\$[./A-Za-z0-9]{20,40}|argon2id?\$[^\s\"']{30,300})"
        r"|\{S?SHA(?:256|512)?\}[A-Za-z0-9+/]{20,120}={0,2}"
        r"|(?:pbkdf2|scrypt)[\w:]{1,40}\$(?:\d{1,8}\$)?[^\s$]{1,64}\$[A-Za-z0-9+/=]{20,200}",
        "$|sha}|sha256}|sha512}",
    ),
    _pattern(
        "authorization",
        rf"(?:authorization[\"']?\s{{0,3}}[:=]\s{{0,3}}[\"']?(?:(?:{_SCHEMES})\s{{1,3}})?"
        r"|(?<![a-z])bearer\s{1,3}|(?<![a-z])basic\s{1,3}(?=[A-Za-z0-9+/]{12}))"
        rf"(?P<secret>{NO_VALUE}(?!(?:{_SCHEMES}|aws4-hmac-sha256)\s)(?=[A-Za-z0-9+/_.~-]{{0,200}}[A-Z0-9+/=])"
        r"(?![a-z-]{1,40}(?![\w.+/=~-]))[A-Za-z0-9+/_.~=-]{6,8000})",
        "authorization|bearer|basic",
        re.IGNORECASE,
    ),
    _pattern(
        "cookie",
        r"cookie[\"']?\s{0,3}[:=]\s{0,3}[\"']?(?P<secret>[\w.%-]{1,100}=[^\s;\"']{4,4000}"
        r"(?:;\s{0,2}[\w.%-]{1,100}=[^\s;\"']{1,4000}){0,50})",
        "cookie",
        re.IGNORECASE,
    ),
    *(_pattern("url-password", regex, hints) for regex, hints in ENCODED),
    *(_pattern("command", regex, hints) for regex, hints in COMMANDS),
    *(_pattern("credential", regex, hints) for regex, hints in (*STATEMENTS, *FILE_FORMATS)),
    *(_pattern("named", regex, hints) for regex, hints in (*MARKUP, *LABELLED_SECRETS)),
    *(_pattern("named", regex) for regex in NAMED),
    *(_pattern("named", regex, hints) for regex, hints in PROSE_SECRETS),
    *(_pattern("named", regex, hints, outline=outline) for regex, hints, outline in SENTENCES),
    _pattern("named", AMBIGUOUS_NAME, AMBIGUOUS_NAME_HINTS),
    _pattern(
        "email",
        r"(?<![\w.+%/-])[A-Za-z0-9][\w.+%-]{0,63}@"
        r"(?![\w.-]{1,200}\.(?:svc|local|internal|service|socket|timer|target|mount|slice|scope|device|path)(?![\w.-]))"
        r"(?:[A-Za-z0-9](?:[A-Za-z0-9-]{0,61}[A-Za-z0-9])?\.){1,6}[A-Za-z]{2,24}(?![\w@]|[.-]\w)",
        "@",
    ),
)
"""All patterns, in order of application."""

HINTS = tuple(
    (hint, tuple(index for index, pattern in enumerate(PATTERNS) if hint in pattern.hints))
    for hint in dict.fromkeys(hint for pattern in PATTERNS for hint in pattern.hints)
)
"""Each hint with the indexes of its patterns."""
NAME_PATTERN_INDEXES = tuple(index for index, pattern in enumerate(PATTERNS) if not pattern.hints)
"""Indexes of the patterns without hints, which share one prefilter for sensitive names."""
SENSITIVE_NAME_PREFILTER = re.compile(NAME_ENDS)
