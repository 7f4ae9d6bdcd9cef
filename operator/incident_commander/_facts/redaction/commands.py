"""Patterns for secrets outside ``name=value`` pairs: in command arguments, statements and protocols.

Each pattern starts at a keyword and scans a bounded distance, so matching takes linear time.
"""

from collections.abc import Iterator

from incident_commander._facts.redaction.named import INNER, MARK, OPENING
from incident_commander._facts.redaction.names import PROXY_VARIABLE
from incident_commander._lazy_regex import compile_lazily

_UP_TO = r"(?=[\w-]{0,20}\s)[^|;\r\n]{0,200}?\s"
_OPTION_VALUE = (
    r"[\"']?(?P<secret>(?!\ue000|\$[({]|\$[A-Z_]{2,60}(?![^\s\"'])|-|\d{1,5}(?![^\s:]))"
    r"(?:(?<=')[^'\r\n]{3,400}|(?<=\")[^\"\r\n]{3,400}|[^\s\"']{3,400}))"
)
"""An option's value, up to the closing quote or whitespace. Excludes variable references and ports."""

COMMANDS: tuple[tuple[str, str], ...] = (
    # (pattern, lowercase hints separated by |)
    (
        rf"(?:mysql|mariadb)(?:-?(?:admin|dump|import|check|show|sh))?(?=\s){_UP_TO}-p(?!ort\b)(?=\S){_OPTION_VALUE}",
        "mysql|mariadb",
    ),
    (
        rf"curl{_UP_TO}(?:-[a-zA-Z]{{0,8}}[uU]|--(?:proxy-)?user)[\s=]{{0,3}}(?:[\"'](?=[^\"']{{1,400}}[\"']))?"
        r"[^\s:\"']{0,100}:(?P<secret>(?!\ue000|\$[({])[^\s\"']{1,400})",
        "curl",
    ),
    (rf"(?:redis|valkey)-cli{_UP_TO}(?:-a|--pass)\s{{1,3}}{_OPTION_VALUE}", "redis-cli|valkey-cli"),
    (
        rf"(?:sshpass|mongo|login|cqlsh|cypher-shell|rabbitmqadmin|beeline|7z){_UP_TO}"
        rf"-p(?!(?:ort|ath|refix|rofile|roject|rotocol)\b)\s{{0,3}}{_OPTION_VALUE}",
        "sshpass|mongo|login|cqlsh|cypher-shell|rabbitmqadmin|beeline|7z",
    ),
    (
        rf"(?:sqlcmd|mosquitto_[a-z]{{2,3}}|ipmitool|zip){_UP_TO}-P\s{{0,3}}{_OPTION_VALUE}",
        "sqlcmd|mosquitto_|ipmitool|zip",
    ),
    (rf"ldap[a-z_]{{3,10}}{_UP_TO}-w\s{{0,3}}{_OPTION_VALUE}", "ldap"),
    (rf"openssl{_UP_TO}-k\s{{1,3}}{_OPTION_VALUE}", "openssl"),
    (rf"-pass(?:in|out)?[\s=]{{1,3}}pass:{_OPTION_VALUE}", "pass:"),
    (
        rf"(?<!\w)(?:requirepass|masterauth|bindpw|rootpw)\s{{1,40}}+(?!(?:is|was|not|and|or|for|in|has|must)\s|\S{{1,40}}:\s){_OPTION_VALUE}",
        "requirepass|masterauth|bindpw|rootpw",
    ),
    (rf"-setcookie\s{{1,3}}{_OPTION_VALUE}", "-setcookie"),
)
"""Credentials in command-line arguments."""

STATEMENTS: tuple[tuple[str, str], ...] = (
    (r"machine\s\S{1,200}\slogin\s\S{1,100}\spassword\s{1,3}(?P<secret>(?!\ue000)\S{1,400})", "machine"),
    (
        r"(?<!locate revision )"  # an Alembic error, not SQL
        r"(?i:identified\s(?:with\s\S{1,60}\s)?(?:by|as)\s(?:password\s)?)"
        rf"'?{OPENING}(?P<secret>(?!\ue000){INNER}{{1,400}})",
        "identified",
    ),
    (r"(?i:password)\s{1,3}''(?P<secret>(?!\ue000)[^'\r\n]{1,400})''", "password ''"),
    (
        rf"(?i:set\spassword)\s[^=\r\n]{{0,200}}=\s{{0,3}}(?i:password\()?"
        rf"{OPENING}(?P<secret>(?!\ue000){INNER}{{1,400}})",
        "set password",
    ),
    # {"auths":{"registry.example.com":{"auth":"x"}}}
    (rf"(?i:auth){MARK}\s{{0,3}}:\s{{0,3}}{OPENING}(?P<secret>(?!\ue000){INNER}{{1,4000}})", "auths"),
    (r"\"(?i:auth)\"\s(?:\"[^\"]{1,100}\"\s)?\"(?P<secret>(?!\ue000)[^\"]{1,400})\"", '"auth" "'),
    (r"\d>\s(?i:auth)\s(?:[^\s\"']{1,100}\s)?[\"']?(?P<secret>(?!\ue000)[^\s\"']{1,400})[\"']?\s*$", "> auth "),
    (  # ioredis and node-redis show the command that was refused
        r"'(?i:auth)',\sargs:\s\[\s?(?:'[^']{1,100}',\s)?'(?P<secret>(?!\ue000)[^']{1,400})'\s?\]",
        "'auth', args",
    ),
    (
        r"(?i:auth\s(?:plain|login|xoauth2|oauthbearer|cram-md5|digest-md5|ntlm|gssapi))\s{1,3}"
        r"(?P<secret>(?=[A-Z0-9+/]{0,400}[a-z])(?![A-Za-z]?[a-z]{1,40}(?![A-Za-z0-9+/=]))[A-Za-z0-9+/]{8,4000}={0,2})",
        "auth",
    ),
    (
        rf"(?:[?&]|,\s?)(?:sig|signature|Signature)=(?P<secret>(?!\ue000|{PROXY_VARIABLE}(?![^\s&;\"']))[^\s&\"'<>]{{8,400}})",
        "sig=|signature=",
    ),
    (r"://(?P<secret>(?=[A-Za-z_-]{0,400}\d)[A-Za-z0-9_-]{20,400})@", "://"),
    (r"thin:[^\s/:@]{1,64}/(?P<secret>(?!\ue000)[^\s@\"']{1,200})@", "thin:"),
    (r"(?<![A-Za-z0-9+/])eyJhdXRo[A-Za-z0-9+/]{10,20000}={0,2}", "eyjhdxro"),
)
"""Credentials in SQL statements, protocol commands and URLs."""

_COMPILED = tuple((compile_lazily(regex), hints.split("|")) for regex, hints in COMMANDS)


def find_command_secrets(line: str) -> Iterator[int]:
    """Yield the offset of each secret in a command line."""
    lowered = line.lower()
    for regex, hints in _COMPILED:
        if any(hint in lowered for hint in hints):
            yield from (match.start("secret") for match in regex.finditer(line))
