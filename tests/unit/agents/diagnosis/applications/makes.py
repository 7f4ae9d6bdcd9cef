"""Applications of five makes, with names that do not say what they do in some of them, and what each make logs."""

from tests.unit.agents.diagnosis.applications import gateways, styles
from tests.unit.agents.diagnosis.applications.world import Application, Gateway, Part, Style

_JAVA = {
    "fine": "INFO 1 --- [nio-8080-exec-3] c.e.RequestLog : GET /{path}/{n} 200 in 12 ms",
    "refused": 'ERROR 1 --- [nio-8080-exec-3] c.e.Api : I/O error on GET request for "http://{host}:{port}/{path}": '
    "Connection refused",
    "unresolved": 'ERROR 1 --- [nio-8080-exec-3] c.e.Api : I/O error on GET request for "http://{host}:{port}/{path}": '
    "{host}: Name or service not known; nested exception is java.net.UnknownHostException: {host}",
    "late": "ERROR 1 --- [nio-8080-exec-3] c.e.Api : feign.RetryableException: Read timed out executing "
    "GET http://{host}:{port}/{path}",
    "unconnected": "ERROR 1 --- [nio-8080-exec-3] c.e.Api : io.netty.channel.ConnectTimeoutException: connection timed "
    "out after 5000 ms: {host}/{ip}:{port}",
    "unknown": "WARN 1 --- [nio-8080-exec-3] o.s.w.s.PageNotFound : No mapping for GET /{path}/17",
    "refused_db": "ERROR 1 --- [main] c.z.h.HikariPool : com.mysql.cj.jdbc.exceptions.CommunicationsException: "
    "Communications link failure",
    "login": "ERROR 1 --- [main] c.z.h.HikariPool : java.sql.SQLException: Access denied for user 'app'@'10.244.1.9' "
    "(using password: YES)",
    "crash": "ERROR 1 --- [main] o.s.b.SpringApplication : Application run failed: "
    "java.lang.IllegalArgumentException: Could not resolve placeholder 'PAYMENT_KEY' in value \"${{PAYMENT_KEY}}\"",
}
_PHP = {
    "fine": "NOTICE: request GET /{path}/{n} 200 0.012",
    "refused": "production.ERROR: cURL error 7: Failed to connect to {host} port {port} after 1 ms: Connection refused "
    "(see https://curl.haxx.se/libcurl/c/libcurl-errors.html) for http://{host}:{port}/{path}",
    "unresolved": "production.ERROR: cURL error 6: Could not resolve host: {host} "
    "(see https://curl.haxx.se/libcurl/c/libcurl-errors.html) for http://{host}:{port}/{path}",
    "late": "production.ERROR: cURL error 28: Operation timed out after 3001 milliseconds with 0 bytes received "
    "(see https://curl.haxx.se/libcurl/c/libcurl-errors.html) for http://{host}:{port}/{path}",
    "unconnected": "production.ERROR: cURL error 28: Failed to connect to {host} port {port} after 3001 ms: Timeout "
    "was reached (see https://curl.haxx.se/libcurl/c/libcurl-errors.html) for http://{host}:{port}/{path}",
    "unknown": 'production.ERROR: No route found for "GET http://{host}/{path}/17"',
    "refused_db": "production.ERROR: SQLSTATE[HY000] [2002] Connection refused (Connection: mysql)",
    "login": "production.ERROR: SQLSTATE[HY000] [1045] Access denied for user 'app'@'10.244.1.9' (using password: YES)",
    "crash": "PHP Fatal error:  Uncaught RuntimeException: PAYMENT_KEY is not set in /app/config/payment.php:12",
}
_NODE = {
    "fine": "[Nest] 1 LOG [Http] GET /{path}/{n} 200 12ms",
    "refused": "[Nest] 1 ERROR [ExceptionsHandler] AxiosError: connect ECONNREFUSED {ip}:{port}",
    "unresolved": "[Nest] 1 ERROR [ExceptionsHandler] Error: getaddrinfo ENOTFOUND {host}",
    "late": "[Nest] 1 ERROR [ExceptionsHandler] AxiosError: timeout of 3000ms exceeded GET http://{host}:{port}/{path}",
    "unconnected": "[Nest] 1 ERROR [ExceptionsHandler] AxiosError: connect ETIMEDOUT {ip}:{port}",
    "unknown": "[Nest] 1 ERROR [ExceptionsHandler] NotFoundException: Cannot GET /{path}/17",
    "login": "[Nest] 1 ERROR [MongooseModule] MongoServerError: Authentication failed.",
    "crash": 'Error: Config validation error: "PAYMENT_KEY" is required',
}
_GO = {
    "fine": "level=INFO msg=served method=GET path=/{path}/{n} status=200 took=12ms",
    "refused": 'level=ERROR msg="call failed" err="rpc error: code = Unavailable desc = connection error: desc = '
    '\\"transport: Error while dialing: dial tcp {ip}:{port}: connect: connection refused\\""',
    "unresolved": 'level=ERROR msg="call failed" err="rpc error: code = Unavailable desc = name resolver error: '
    'produced zero addresses: dial tcp: lookup {host} on 10.96.0.10:53: no such host"',
    "late": 'level=ERROR msg="call failed" target={host}:{port} err="rpc error: code = DeadlineExceeded desc = context '
    'deadline exceeded"',
    "unconnected": 'level=ERROR msg="call failed" err="dial tcp {ip}:{port}: i/o timeout"',
    "unknown": "level=WARN msg=served method=GET path=/{path}/17 status=404 took=1ms",
    "login": 'level=ERROR msg="store" err="failed SASL auth: FATAL: password authentication failed for user \\"app\\" '
    '(SQLSTATE 28P01)"',
    "crash": "panic: required key PAYMENT_KEY missing value",
}
_PYTHON = {
    "fine": 'INFO "GET /{path}/{n} HTTP/1.1" 200 812',
    "refused": "ERROR requests.exceptions.ConnectionError: HTTPConnectionPool(host='{host}', port={port}): Max retries "
    "exceeded with url: /{path} (Caused by NewConnectionError('<urllib3.connection.HTTPConnection object at "
    "0x7f1d2c3b4a50>: Failed to establish a new connection: [Errno 111] Connection refused'))",
    "unresolved": "ERROR requests.exceptions.ConnectionError: HTTPConnectionPool(host='{host}', port={port}): Max "
    'retries exceeded with url: /{path} (Caused by NameResolutionError("<urllib3.connection.HTTPConnection object at '
    "0x7f1d2c3b4a50>: Failed to resolve '{host}' ([Errno -2] Name or service not known)\"))",
    "late": "ERROR requests.exceptions.ReadTimeout: HTTPConnectionPool(host='{host}', port={port}): Read timed out. "
    "(read timeout=3)",
    "unconnected": "ERROR requests.exceptions.ConnectTimeout: HTTPConnectionPool(host='{host}', port={port}): Max "
    "retries exceeded with url: /{path} (Caused by ConnectTimeoutError(<urllib3.connection.HTTPConnection object at "
    "0x7f1d2c3b4a50>, 'Connection to {host} timed out. (connect timeout=3)'))",
    "unknown": "WARNING Not Found: /{path}/17",
    "refused_db": 'ERROR django.db.utils.OperationalError: connection to server at "{host}" ({ip}), port {port} '
    "failed: Connection refused",
    "login": 'ERROR django.db.utils.OperationalError: connection to server at "{host}" ({ip}), port {port} failed: '
    'FATAL:  password authentication failed for user "app"',
    "crash": "KeyError: 'PAYMENT_KEY'",
}
_ISO, _PLAIN = "%Y-%m-%dT%H:%M:%SZ", "%Y-%m-%d %H:%M:%S.000"


def parcels(style: Style = styles.properties, gateway: Gateway = gateways.spring) -> Application:
    """Java: programs are called after Greeks, and stores live in a namespace of their own."""
    own = "harbor.example.org/parcels/{}:3.1"
    here, there = "parcels", "data"
    return Application(
        "parcels",
        (
            Part("porta", "web", own.format("porta"), 8080, ("hermes", "argus", "midas", "atlas"), here),
            Part("hermes", "shipments", own.format("hermes"), 8081, ("atlas", "iris", "maria"), here),
            Part("argus", "tracking", own.format("argus"), 8082, ("hermes", "maria"), here),
            Part("midas", "invoices", own.format("midas"), 8083, ("hermes", "iris", "maria"), here),
            Part("atlas", "depots", own.format("atlas"), 8084, ("maria",), here),
            Part("iris", "mails", own.format("iris"), 8085, (), here),
            Part("maria", "database", "mysql:8.4", 3306, (), there, "mysql"),
        ),
        style,
        gateway,
        _JAVA,
        _PLAIN,
    )


def surgery(style: Style = styles.dotenv, gateway: Gateway = gateways.nginx) -> Application:
    """PHP behind nginx, with names in German; one namespace."""
    own = "registry.example.com/praxis/{}:2024.6"
    here = "praxis"
    return Application(
        "surgery",
        (
            Part("empfang", "web", "nginx:1.27", 8080, ("kartei", "kalender", "kasse", "labor"), here),
            Part("kartei", "patients", own.format("kartei"), 8000, ("speicher",), here),
            Part("kalender", "appointments", own.format("kalender"), 8000, ("kartei", "merker", "speicher"), here),
            Part("kasse", "bills", own.format("kasse"), 8000, ("kartei", "kalender", "speicher"), here),
            Part("labor", "results", own.format("labor"), 8000, ("kartei", "speicher"), here),
            Part("speicher", "db", "mariadb:11", 3306, (), here, "mysql"),
            Part("merker", "cache", "redis:7", 6379, (), here, "redis"),
        ),
        style,
        gateway,
        _PHP,
        _PLAIN,
    )


def cinema(style: Style = styles.urls_in_env, gateway: Gateway = gateways.kong) -> Application:
    """NestJS with RabbitMQ and MongoDB; names that say what they do."""
    own = "ghcr.io/example/cinema/{}:v9"
    here = "cinema-prod"
    return Application(
        "cinema",
        (
            Part(
                "api-gateway", "web", "kong:3.8", 8000, ("films-api", "seats-api", "bookings-api", "members-api"), here
            ),
            Part("films-api", "films", own.format("films"), 3000, ("mongo",), here),
            Part("seats-api", "seats", own.format("seats"), 3000, ("films-api", "mongo"), here),
            Part("bookings-api", "bookings", own.format("book"), 3000, ("seats-api", "members-api", "rabbit"), here),
            Part("members-api", "members", own.format("members"), 3000, ("mongo", "rabbit"), here),
            Part("mailer", "mailer", own.format("mailer"), 3000, ("rabbit", "members-api"), here),
            Part("mongo", "mongo", "mongo:7", 27017, (), here, "mongodb"),
            Part("rabbit", "broker", "rabbitmq:4", 5672, (), here, "amqp"),
        ),
        style,
        gateway,
        _NODE,
        _ISO,
    )


def radio(style: Style = styles.arguments, gateway: Gateway = gateways.envoy) -> Application:
    """Go with gRPC behind Envoy; each part in a namespace of its team."""
    own = "registry.example.net/radio/{}@sha256:" + "ab" * 32
    return Application(
        "radio",
        (
            Part("front-proxy", "web", "envoyproxy/envoy:v1.32", 10000, ("playlistd", "trackd", "accountd"), "edge"),
            Part("playlistd", "playlists", own.format("playlistd"), 7001, ("trackd", "accountd", "pg"), "music"),
            Part("trackd", "tracks", own.format("trackd"), 7002, ("pg", "log"), "music"),
            Part("accountd", "accounts", own.format("accountd"), 7003, ("pg", "log"), "people"),
            Part("counterd", "plays", own.format("counterd"), 7004, ("log", "trackd"), "music"),
            Part("pg", "postgres", "postgres:17", 5432, (), "stores", "postgresql"),
            Part("log", "kafka", "apache/kafka:3.9", 9092, (), "stores", "kafka"),
        ),
        style,
        gateway,
        _GO,
        _ISO,
    )


def farm(style: Style = styles.env_from_config_map, gateway: Gateway = gateways.haproxy) -> Application:
    """Django with Celery and Redis behind HAProxy; names of a project and a number."""
    own = "registry.example.com/farm/{}:main-4711"
    here = "farm"
    return Application(
        "farm",
        (
            Part("farm-lb", "web", "haproxy:3.1", 8080, ("farm-fields", "farm-herd", "farm-market"), here),
            Part("farm-fields", "fields", own.format("fields"), 8000, ("farm-weather", "farm-pg"), here),
            Part("farm-herd", "animals", own.format("herd"), 8000, ("farm-fields", "farm-pg", "farm-redis"), here),
            Part("farm-market", "orders", own.format("market"), 8000, ("farm-herd", "farm-fields", "farm-pg"), here),
            Part("farm-weather", "weather", own.format("weather"), 8000, ("farm-redis",), here),
            Part("farm-worker", "tasks", own.format("worker"), 8000, ("farm-redis", "farm-pg", "farm-market"), here),
            Part("farm-pg", "database", "postgis/postgis:17-3.5", 5432, (), here, "postgresql"),
            Part("farm-redis", "redis", "valkey/valkey:8", 6379, (), here, "redis"),
        ),
        style,
        gateway,
        _PYTHON,
        _PLAIN,
    )


ALL = (parcels, surgery, cinema, radio, farm)
