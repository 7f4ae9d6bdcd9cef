"""Recognise a database or broker by the layout of its log, if no image or port identifies it.

Clients repeat a server's messages, but not the prefix that the server writes before them.
"""

from collections.abc import Sequence

from incident_commander._lazy_regex import compile_lazily

_TIME = r"\d{4}-\d\d-\d\d[ T][ \d]\d:\d\d:\d\d"
_FORMATS = {
    "postgresql": (
        # log_line_prefix has the time, the process ID and optional fields such as user@database.
        rf"{_TIME}(?:\.\d+)? (?:[A-Z]{{2,5}}|[+-]\d\d)(?=.{{0,120}}\[\d+\])[ :](?:\S*[\d@=\[]\S* +){{0,6}}(?:\S*\]:)?"
        r"(?:LOG|FATAL|ERROR|WARNING|PANIC|DETAIL|HINT|STATEMENT|CONTEXT):  "
        rf"|{_TIME}\.\d+ \S+ \[\d+\] [A-Z]+ (?:[CS]-0x[0-9a-f]+|stats): "  # PgBouncer
        r'|\{.{0,400}"error_severity":"'  # jsonlog and CloudNativePG
    ),
    "mysql": rf"{_TIME}(?:\.\d{{6}}(?:Z|[+-]\d\d:\d\d))? +\d+ \[(?:Note|Warning|System|ERROR)\] ",
    "mongodb": r'\{"t":\{"\$date":"[^"]+"\}, ?"s":"|\S{20,32} [FEWID] +[A-Z_-]+ +\[(?:conn\d+|listener)\] ',
    "redis": r"\d+:[MSCX] \d\d [A-Z][a-z]{2} (?:\d{4} )?\d\d:\d\d:\d\d\.\d+ [.*#-] ",
    "mssql": rf"{_TIME}\.\d\d (?:Logon|Server|Backup|spid\d+s?) {{2,}}",
    # Every Erlang application has this prefix.
    "amqp": rf"{_TIME}\S* \[[a-z]+\] <\d+\.\d+\.\d+> .{{0,200}}(?:AMQP connection|vhost|PLAIN login|RabbitMQ)",
    "kafka": rf"\[{_TIME},\d+\] [A-Z]+ \[(?:SocketServer|KafkaServer|BrokerServer|ReplicaManager|GroupCoordinator) ",
}
_LINE = compile_lazily("|".join(f"(?P<{kind}>{pattern})" for kind, pattern in _FORMATS.items()))
_SAMPLE_LINES, _MAX_PREFIX_LENGTH = 20, 500


def detect_log_format(lines: Sequence[str]) -> str:
    """Return the type of the datastore that wrote the end of a log, or an empty string.

    The end is the last two records, which may follow an entrypoint's output, or half of the last twenty.
    """
    records = [line[:_MAX_PREFIX_LENGTH] for line in lines[-_SAMPLE_LINES:] if line[:1].strip()]
    products = [(match and match.lastgroup) or "" for match in map(_LINE.match, records)]
    kind = next(filter(None, reversed(products)), "")
    return kind if products[-2:] == [kind, kind] or 2 * products.count(kind) >= len(products) else ""
