"""Patterns for config formats in which a password has a position instead of a name."""

from incident_commander._facts.redaction.named import INNER, NAME, NO_VALUE, OPENING

_LITERAL = rf"[\"']?+(?P<secret>{NO_VALUE}(?!off\b|[/$%{{=:]|\w{{2,20}}://)[^\s\"';]{{3,400}}+)[\"']?"
_LINE_END = r";?[ \t\r]{0,40}(?:#|$)"
_UPSTREAM = r"(?i:(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_?pass)\s"
_DIRECTIVE = (
    rf"(?!{_UPSTREAM})(?=[\w.-]{{1,64}}(?i:passw(?:or)?d|passphrase|pass|pw|psk|secret|community|key)\s)"
    rf"[\w.-]{{1,64}}?(?:{NAME}|(?i:(?:cookie|shared)[_-]key))"
)
"""A compound name of a credential. A bare "password" at the start of a line is more likely to be prose."""
_LOGIN = (
    rf"(?!system:)(?P<user>[A-Za-z][\w.@-]{{0,63}}):"
    rf"(?P<secret>{NO_VALUE}(?![/$%]|(?P=user)(?![^\s\"']))[^\s\"',;:]{{4,400}}+)(?!:)"
)
"""``user:password``, but not ``host:port``, a URL, a Kubernetes user or a user with the group of the same name."""

FILE_FORMATS: tuple[tuple[str, str], ...] = (
    # (pattern, lower-case hints separated by |)
    # PgBouncer userlist.txt
    (r'^\s{0,20}"[\w.@-]{1,64}"\s{1,20}"(?P<secret>(?!\ue000)[^"\r\n]{1,400})"\s{0,20}$', '" "'),
    # .pgpass
    (r"^[\w.*/-]{1,253}:(?:\d{4,5}|\*):[A-Za-z_*][\w-]{0,63}:[A-Za-z_*][\w.@-]{0,63}:(?P<secret>(?!\ue000)\S+)$", ":"),
    # Redis ACL
    (r"(?i:user)\s\S{1,64}\s(?:on|off)\s(?:[^\s>]{1,64}\s){0,8}>(?P<secret>(?!\ue000)\S+(?:\s>\S+)*)", " >"),
    # HAProxy
    (r"stats\s{1,8}auth\s{1,8}[^\s:]{1,64}:(?P<secret>(?!\ue000)\S{1,400})", "stats auth"),
    (r"send\s{1,8}\"?AUTH\\?\s(?P<secret>(?![\ue000$])[^\s\"\\]{1,400})", 'send auth|send "auth'),
    (r"insecure-password\s{1,8}(?P<secret>(?!\ue000)\S{1,400})", "insecure-password"),
    # A directive and its value, separated only by space, as in Apache, nginx, HAProxy, Mosquitto and Redis
    (rf"^[ \t]{{0,40}}+{_DIRECTIVE}[ \t]{{1,48}}+{_LITERAL}{_LINE_END}", "pass|pw |psk |secret |community |key "),
    # A header or parameter that a proxy sets
    (
        rf"(?:[_-]header|_param|Header\sset|SetEnv)[ \t]{{1,48}}+"
        rf"[\w-]{{0,64}}?{NAME}[ \t]{{1,48}}+{_LITERAL}{_LINE_END}",
        "header |_param |setenv ",
    ),
    (rf"(?i:authorization)[ \t]{{1,48}}+[\"'](?:Bearer|Basic|Token)\s{_LITERAL}", "authorization "),
    # A login as one value
    (rf"(?i:auth(?:[_-]pair)?|login)[ \t]{{0,48}}+=[ \t]{{0,48}}+[\"']?{_LOGIN}", "auth|login"),
    (rf"^user={_LOGIN}{_LINE_END}", "user="),
    # Postfix lookup tables
    (rf"=\s{{0,3}}static:{_LOGIN}", "static:"),
    (
        rf"^\[?[a-z0-9-]{{1,63}}(?:\.[a-z0-9-]{{1,63}}){{1,5}}\.[a-z]{{2,24}}\]?(?::\d{{2,5}})?"
        rf"[ \t]{{1,48}}+{_LOGIN}\r?$",
        ":",
    ),
    # Prometheus, unless the value is the name of a Secret or a mode of the Fetch API
    (
        rf"^ {{1,40}}+credentials: (?!\S{{0,99}}(?:secret|cred|include|omit|same-origin)|[\[|>&*])"
        rf"{_LITERAL}{_LINE_END}",
        "credentials: ",
    ),
    # Squid
    (rf"cachemgr_passwd\s{{1,8}}+(?!disable\s){_LITERAL}", "cachemgr_passwd"),
    # nginx variables that are named for a credential
    (
        rf"\bset\s{{1,8}}\$\w{{0,64}}?(?:{NAME}|ticket|_key)\s{{1,40}}[\"']?(?P<secret>{NO_VALUE}[^\s\"';$][^\"';\r\n]{{2,400}})",
        "set $",
    ),
    # A call whose last arguments are a name and its value, such as PHP's define
    (
        rf"\((?<=\w.)\s?(?:['\"][\w.-]{{1,64}}+['\"],\s?)?['\"][\w.-]{{0,64}}?{NAME}['\"],\s{{0,20}}"
        rf"{OPENING}(?P<secret>{NO_VALUE}{INNER}{{1,400}})(?P=quote)\s?\)",
        "('|(\"|( '|( \"",
    ),
    # Net-SNMP
    (rf"^r[ow]community6?[ \t]{{1,48}}+{_LITERAL}", "community"),
    # Kafka JAAS
    (r'^\s{0,40}user_(?!(?:id|name|agent)=)\w{1,64}="(?P<secret>(?!\ue000)[^"\r\n]{1,400})";?\s{0,8}$', "user_"),
    # Hadoop properties on one line
    (rf"{NAME}</name>\s{{0,40}}<value>(?P<secret>{NO_VALUE}[^<\r\n]{{1,400}})", "</name>"),
)
