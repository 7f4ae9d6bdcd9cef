"""Resolve named nginx upstreams and variables, HAProxy backends and Caddy matchers."""

import re

from incident_commander._lazy_regex import compile_lazily

_UPSTREAM = compile_lazily(r"(?m)^\s*upstream\s+(?P<name>[\w.-]{1,100})\s*\{(?P<within>[^}]{0,4000})\}")
_SERVER = compile_lazily(r"(?m)^\s*server\s+(?P<address>[a-z0-9][a-z0-9.-]{0,252}(?::\d{2,5})?)[\s;]")
_SET = compile_lazily(r"(?m)^\s*set\s+\$(?P<name>\w{1,60})\s+[\"']?(?P<value>[a-z0-9][a-z0-9.:/-]{0,260})[\"']?\s*;")
_PASS = compile_lazily(r"(?P<how>(?:proxy|grpc)_pass\s+)(?P<scheme>\w{2,6}://)?(?P<name>\$?[\w.-]{1,100})(?=[\s;:/$])")
_BACKEND = compile_lazily(r"(?m)^backend\s+(?P<name>\S{1,100})\s*\n(?P<within>(?:[ \t]+.*\n?|\s*\n){1,60})")
_MEMBER = compile_lazily(r"(?m)^\s*server\s+\S+\s+(?P<address>[a-z0-9][a-z0-9.-]{0,252}:\d{2,5})\b")
_USE = compile_lazily(r"(?m)^\s*use_backend\s+(?P<name>\S{1,100})\s+if\s+(?P<when>[^\n]{1,300})$")
_ACL = compile_lazily(
    r"(?m)^\s*acl\s+(?P<name>\S{1,100})\s+path(?:_beg|_dir|_reg)?\s+(?:-i\s+)?\^?(?P<path>/\S{0,200})"
)
_INLINE = compile_lazily(r"path(?:_beg|_dir|_reg)?\s+(?:-i\s+)?\^?(?P<path>/[^\s}]{0,200})")


def resolve_upstreams(text: str) -> str:
    """Return a proxy configuration in nginx syntax, with upstream names replaced by their addresses."""
    if "use_backend" in text:
        return _convert_haproxy(text)
    if "reverse_proxy" in text:
        return _convert_caddy(text)
    return _resolve_nginx(text) if "_pass" in text else text


def _resolve_nginx(text: str) -> str:
    """Return an nginx configuration with upstream names and variables replaced by their addresses."""
    servers = {
        block["name"]: server["address"]
        for block in _UPSTREAM.finditer(text)
        if (server := _SERVER.search(block["within"])) is not None
    }
    values = [(match.start(), match["name"], match["value"]) for match in _SET.finditer(text)]

    def address(match: re.Match[str]) -> str:
        """Return the matched proxy directive with its upstream or variable resolved to a URL."""
        name = match["name"]
        if name.startswith("$"):
            before = [value for at, variable, value in values if variable == name[1:] and at < match.start()]
            name = before[-1] if before else name
        scheme, _, host = name.rpartition("://")
        return f"{match['how']}{match['scheme'] or (scheme or 'http') + '://'}{servers.get(host, host)}"

    # Drop the `set` directives, or their addresses would be counted twice.
    return _SET.sub("", _PASS.sub(address, text))


def _convert_haproxy(text: str) -> str:
    """Convert HAProxy path rules to nginx ``location`` and ``proxy_pass`` directives."""
    paths = {match["name"]: match["path"] for match in _ACL.finditer(text)}
    servers = {
        block["name"]: member["address"]
        for block in _BACKEND.finditer(text)
        if (member := _MEMBER.search(block["within"])) is not None
    }
    directives = []
    for use in _USE.finditer(text):
        inline = _INLINE.search(use["when"])
        path = inline["path"] if inline else next((paths[w] for w in use["when"].split() if w in paths), "")
        if path and use["name"] in servers:
            directives.append(f"location {path}\nproxy_pass http://{servers[use['name']]};")
    return "\n".join(directives)


_MATCHER = compile_lazily(r"@(?P<name>[\w-]{1,60})\s+path\s+(?P<path>/\S{0,200})")
_HANDLE = compile_lazily(r"(?:handle|handle_path|route)\s+(?P<to>[@/]\S{0,200})\s*\{")
_PROXY = compile_lazily(
    r"reverse_proxy\s+(?:(?P<to>[@/*]\S{0,200})\s+)?(?P<scheme>\w{2,6}://)?"
    r"(?P<host>[a-z0-9][a-z0-9.-]{0,252}|\$\{[\w.:/-]{1,300}\})(?P<port>:\d{2,5})?(?=\s|$)"
)


def _convert_caddy(text: str) -> str:
    """Convert Caddy ``reverse_proxy`` rules to nginx directives, using the inline or enclosing path matcher.

    https://caddyserver.com/docs/caddyfile/matchers
    """
    matchers = {f"@{match['name']}": match["path"] for match in _MATCHER.finditer(text)}
    enclosing: list[str] = []
    directives = []
    for line in (raw.strip() for raw in text.splitlines()):
        if (proxy := _PROXY.match(line)) is not None:
            to = proxy["to"] if proxy["to"] not in (None, "*") else next(filter(None, reversed(enclosing)), "")
            address = f"{proxy['scheme'] or 'http://'}{proxy['host']}{proxy['port'] or ''}"
            address = proxy["host"] if proxy["host"].startswith("$") else address
            directives.append(f"location {matchers.get(to, to) or '/'}\nproxy_pass {address};")
        handle = _HANDLE.match(line)
        enclosing += [handle["to"] if handle is not None else ""] * line.endswith("{")
        del enclosing[len(enclosing) - (line == "}") :]
    return "\n".join(directives)
