"""Patterns for config formats in which a password has a position instead of a name."""

from __future__ import annotations

from incident_commander.evidence.redaction.named import NAME, NO_VALUE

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
    (r"insecure-password\s{1,8}(?P<secret>(?!\ue000)\S{1,400})", "insecure-password"),
    # nginx variables that are named for a credential
    (
        rf"\bset\s{{1,8}}\$\w{{0,64}}?(?:{NAME}|ticket|_key)\s{{1,40}}[\"']?(?P<secret>{NO_VALUE}[^\s\"';$][^\"';\r\n]{{2,400}})",
        "set $",
    ),
    # PHP constants
    (
        rf"define\(\s?['\"]\w{{0,64}}?{NAME}['\"],\s{{0,20}}['\"](?P<secret>{NO_VALUE}[^\r\n]{{1,400}}?)['\"]\s?\)",
        "define(",
    ),
    # Kafka JAAS
    (r'^\s{0,40}user_(?!(?:id|name|agent)=)\w{1,64}="(?P<secret>(?!\ue000)[^"\r\n]{1,400})";?\s{0,8}$', "user_"),
    # Hadoop properties on one line
    (rf"{NAME}</name>\s{{0,40}}<value>(?P<secret>{NO_VALUE}[^<\r\n]{{1,400}})", "</name>"),
)
