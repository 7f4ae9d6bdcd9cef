"""Patterns for secrets that follow their names, as in ``password=x``, ``"token": "x"`` and ``--api-key x``."""

from incident_commander._facts.redaction.names import ALONE, ANYWHERE, PROXY_VARIABLE

ESCAPED = r"\\{0,64}"
"""The backslashes before a quote in nested JSON or code: 1, 3, 7 and so on, by depth."""
MARK = rf"(?:{ESCAPED}(?:[\"']|u002[27])|&quot;|&#3[49];)"
"""A quotation mark in any encoding and at any nesting depth."""
OPENING = rf"(?P<quote>(?P<escaped>{ESCAPED})(?:[\"']|u002[27])|&quot;|&#3[49];)"
INNER = r"(?>(?P=escaped)(?P=escaped)\\.|(?!(?P=quote))[^\r\n])"
"""One character of a string started by ``OPENING``, including more deeply nested quotes.

The group is atomic, so an unterminated string takes linear time.
"""


_NAME_SUFFIX = (
    r"(?i:s?(?:[_-](?:value|base(?:64)?|b64|hash|old|new|previous|current|next|live|test|prod|production|staging|dev"
    r"|[hre]s\d{3}|\d{1,2})|\d{1,2}(?=\s{0,3}=|:\s))?)"
)


def _any_case(name: str, lookbehind: str = "") -> str:
    """Build a case-insensitive pattern for a name. A leading character class is much faster than IGNORECASE."""
    return f"[{name[0]}{name[0].upper()}]{lookbehind}(?i:{name[1:]})"


_WORD_START = "(?<![A-Za-z].)"
_NAMES = [*map(_any_case, ANYWHERE), *(_any_case(name, _WORD_START) for name in ALONE)]
NAME = f"(?:{'|'.join(_NAMES)}){_NAME_SUFFIX}"
_PASSWORD = f"(?:{'|'.join([*map(_any_case, ('password', 'passwd', 'passphrase')), _any_case('pwd?', _WORD_START)])})"

_WORDS = (
    r"true|false|yes|no|null|nil|none|undefined|unset|empty|missing|required|invalid|incorrect|wrong|expired|expires"
    r"|not|is|was|has|for|from|in|on|of|to|and|or|the|must|cannot|could|failed|failure|error|denied|mismatch|mismatched"
    r"|authentication|authorization|auth|changed|rotated|refreshed|unknown|unauthorized|forbidden|ok|valid|accepted"
    r"|rejected|revoked|secret|token|password|key|redacted|hidden|disabled|enabled|default|using|string|bool|int|found"
)
"""Ordinary words that follow a sensitive name, as in ``using password: YES``."""

_VALUE_END = r"(?=[\s\"'&;,)}\]\\<]|[:.!?](?:\s|$)|$)"
NO_VALUE = (
    rf"(?!(?i:{_WORDS}|x{{3}}\S{{0,99}}){_VALUE_END})"
    rf"(?!{PROXY_VARIABLE}{_VALUE_END})"
    rf"(?!\ue000)(?!\$(?:[({{]|[A-Z][A-Z0-9_]{{1,60}}{_VALUE_END}))(?!\*{{2}})(?!<)(?!\d{{1,6}}{_VALUE_END})"
)
"""Lookahead that rejects ordinary words, redaction markers, references, masks and small numbers."""

_OWN_LINE = (
    r"[ \t]{0,3}\r?\n\s{0,3}(?:[#;]\s|\[[\w .-]{1,80}\]"
    r"|[\"']?[A-Za-z_][\w.-]{0,80}[\"']?(?:[ \t]{1,40}=|=[^\s=]|:(?:\s|$))|[A-Z][A-Z0-9]{0,40}_[A-Z0-9_]{1,40}=)"
)
"""A line break before a comment, a section or another setting, none of which is the value of an empty setting."""
_PADDING = r"(?:[ \t]{4,48}+|\s{0,3})"
"""Space around a separator, which may align the values of a file."""
_GAP = rf"(?!{_OWN_LINE}){_PADDING}"
"""Between a separator and its value."""

_QUOTED = rf"{OPENING}(?P<secret>{NO_VALUE}{INNER}{{1,4000}})"
"""A quoted value, up to its closing quote."""
_VALUE = rf"(?:\s{{0,3}}[\s,]\s{{0,3}}{MARK}?(?i:value){MARK}?)?"
"""Between the name and the value of ``name="password" value="x"`` and ``{"name":"PASSWORD","value":"x"}``."""
_NEXT = (
    r"[\w.%\[\]-]{1,40}[=:]|(?i:user|data|initial|integrated|persist|trust|multiple|application|connect\w{0,3}|command"
    r"|max|min|ssl|load|network|packet)\s"
)
REST = (
    rf"(?:[^\s\"'&;,)}}\]\\]|\\(?!{ESCAPED}(?:[\"']|[nrt]{_NEXT}))"
    rf"|[&,;](?!amp;|[\s\"'&,;)}}\]]|$|{_NEXT})|[\"')}}\]](?=\w))"
)
"""One character of an unquoted value. Passwords may contain separators, so those end it only before a key."""

NAMED: tuple[str, ...] = (
    # "password":"x"   'password': 'x'   \"password\":\"x\"
    rf"{NAME}{MARK}{_VALUE}\s{{0,3}}[:=]>?+{_GAP}{_QUOTED}",
    # config['password'] = 'x'
    rf"{NAME}{MARK}\]{_PADDING}={_GAP}{_QUOTED}",
    # password="x y"   password: 'x y'
    rf"{NAME}{_PADDING}(?::=|[:=]>?){_GAP}{_QUOTED}(?:(?P=quote)|$)",
    # password=x   ?token=x&   --password=x   Pwd=x;   secret_key = x   [password] => x
    rf"{NAME}\]?{_PADDING}=>?+{_GAP}(?P<secret>{NO_VALUE}[^\s\"'&;,)}}\]]{REST}{{2,4000}})",
    # --password x   "--password","x"
    rf"--(?:[A-Za-z]{{1,20}}-){{0,3}}{NAME}(?:\s{{1,3}}[\"']?|{MARK},\s{{0,3}}{MARK})"
    rf"(?P<secret>{NO_VALUE}(?!-)(?:[^\s\"'\\]|\\(?!{ESCAPED}[\"'])){{3,4000}})",
    # password: x   Pass:x
    rf"(?:{_PASSWORD}\s{{0,2}}:{_GAP}(?!\w{{2,20}}://)|[pP](?<![A-Za-z].)(?i:ass):)"
    rf"(?P<secret>{NO_VALUE}[^\s\"',;)}}\]]{REST}{{2,400}})",
    # db_pass: x   DBPASS: x   alone in a line, because "first pass: done" is prose
    rf"(?m:^)[ \t-]{{0,99}}+(?=[\w.-]{{1,64}}(?i:pass|pwd?|[_-]token)\d{{0,2}}:)[\w.-]{{1,64}}?{NAME}:[ \t]{{1,40}}+"
    rf"(?!\w{{2,20}}://|/)(?P<secret>{NO_VALUE}[^\s\"'\[{{|>&*!]\S{{2,400}})(?=[ \t\r]{{0,99}}(?:#|\n|$))",
    # token: x, where x is not a lowercase word or an identifier
    rf"{NAME}\s{{0,2}}:{_GAP}(?P<secret>{NO_VALUE}(?=(?:[^\s\"',;)}}\]:]{{0,60}}[A-Z0-9+/]))"
    r"(?![A-Za-z]{1,40}=)[^\s\"',;)}\]:]{8,4000})",
    # "tokens":["x","y"]   passwords: [x, y]
    rf"{NAME}(?<!secrets)(?<!credentials){MARK}?\s{{0,3}}[:=]\s{{0,3}}\["
    r"(?P<secret>(?![A-Z\d_, ]{1,4000}\])(?=[^\]\d]{0,400}\d)(?=[^\]A-Za-z]{0,400}[A-Za-z])[^\[\]{}\r\n]{6,4000})\]",
    # password: 123456   --password 123456   but neither an HTTP status nor a duration
    rf"(?:{_PASSWORD}{MARK}?\s{{0,3}}[:=>]|--{_PASSWORD}\s)\s{{0,3}}{MARK}?(?P<secret>\d{{4,6}})(?![\w.:/-]|\s?ms\b)",
)

NAME_ENDS = rf"{NAME}(?=[\s:=>\"'\\&\]])"
"""A prefilter that every match of ``NAMED`` contains."""

_MIXED = r"(?=[^\s\d]{0,99}\d)(?=[^\sA-Za-z]{0,99}[A-Za-z])"
_NO_WORD = (
    rf"(?!(?i:base-?64|sha|md5|bcrypt|argon|utf|v?\d{{1,4}}(?:-\w|[a-z]{{1,7}}{_VALUE_END})))"
    rf"(?:{_MIXED}|\d{{5}}|[\w-]{{1,99}}[!@#$%^&*+~](?=\w)|(?:[a-z]{{2,20}}-){{3}})"
)
"""A value unlike prose: letters with digits, a long number, embedded symbols or four hyphenated words."""
_PASSWORDS = "password|passwd|passphrase|pwd|pw "
PROSE_SECRETS: tuple[tuple[str, str], ...] = (
    # with password "x"
    (
        rf"(?<!ht){_PASSWORD}(?i:\s(?:is|was|of|to))?\s{{1,3}}{_QUOTED}(?:(?P=quote)|$)",
        _PASSWORDS,
    ),
    # with password x1   passphrase is x1   password for shop is: x
    (
        rf"(?i:(?:with|using)\s{_PASSWORD}|{_PASSWORD}(?:\sfor\s(?:user\s)?\S{{1,60}})?\s(?:is|was)(?P<colon>:)?)\s{{1,3}}"
        rf"(?P<secret>{NO_VALUE}(?(colon)|{_NO_WORD})[^\s\"',;]{{5,400}})",
        _PASSWORDS,
    ),
    # the token was x1   PIN is 123456   the pw x1
    (
        rf"(?i:\b(?:(?:token|pin|credentials?)\s(?:is|was|are)|pwd?))\s{{1,3}}(?!/)(?P<secret>{NO_VALUE}{_NO_WORD}[^\s\"',;]{{5,400}})",
        "token |pin |credential|pw |pwd ",
    ),
    (r"\bPIN\s(?:is|was):?\s{1,3}(?P<secret>\d{4,12})(?![\w.:/-])", "pin "),
    # credentials: admin / x1
    (
        rf"(?i:\b(?:credentials?|login)):?\s{{1,3}}[\w.@-]{{1,60}}\s?/\s?(?P<secret>{NO_VALUE}{_NO_WORD}[^\s\"',;]{{5,400}})",
        "credential|login",
    ),
    # A temporary password is generated for root@localhost: x, as MySQL writes
    (r"(?i:password\sis\sgenerated\sfor)\s\S{1,100}:\s(?P<secret>(?!\ue000)\S{4,100})", "password is generated"),
    # Incorrect API key provided: x1   encryption key "x1" is too short
    (
        r"(?i:(?:api|secret|access|private|encryption|signing|master|license|auth)\skey(?:\s(?:provided|given|is|was))?)"
        rf":?\s{{1,3}}\\?[\"'`]?(?P<secret>(?!/|[0-9a-f]{{8}}-){_MIXED}[\w+/=*-]{{12,4000}}(?![\w+/=*-]|\.\w))",
        "api key|secret key|access key|private key|encryption key|signing key|master key|license key|auth key",
    ),
    (rf"(?i:token):?\s{{1,3}}\\?[\"'`]?(?P<secret>{_MIXED}[A-Za-z0-9]{{20,4000}})", "token"),
)
"""Secrets in English sentences. The value must be quoted or unlike a word."""

AMBIGUOUS_NAME = (
    r"(?P<name>(?:key|KEY|Key|auth|AUTH|Auth|cookie|COOKIE|Cookie|SIGNING|ENCRYPTION|HMAC|HS\d{3})s?(?:_[A-Z0-9]{1,10})?)"
    rf"(?:{MARK}\]?)?{_VALUE}{_PADDING}(?:=(?!=)>?+|:){_GAP}{MARK}?"
    rf"(?P<secret>{NO_VALUE}[^\s\"'&;,)}}\]\\]{REST}{{2,4000}})"
)
AMBIGUOUS_NAME_HINTS = (
    "key=|key =|key:|key\"|key'|key_|key\\|keys|auth=|auth:|auth\"|auth'|auth\\|cookie"
    "|_signing|_encryption|_hmac|hmac_|jwt_hs"
)
"""Hints for ``AMBIGUOUS_NAME``, whose names are sensitive only with certain prefixes or values."""
