import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmHeapPressureMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Executors;

/** Serves one of the Services over HTTP. Usage: java Server NAME. Micrometer is exposed if METRICS_PORT is set. */
public final class Server {
    public static void main(String[] arguments) throws IOException {
        var registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
        var version = System.getenv("APP_VERSION");
        var service = Services.create(arguments[0], version, registry);
        if (System.getenv("METRICS_PORT") != null) {
            serveMetrics(registry);
        }
        var server = listen("PORT");
        server.setExecutor(Executors.newFixedThreadPool(8));
        server.createContext("/healthz", exchange -> respond(exchange, 200, "ok\n"));
        server.createContext("/", exchange -> {
            int status = handle(service);
            registry.counter("http.requests", "code", String.valueOf(status)).increment();
            respond(exchange, status, status + "\n");
        });
        server.start();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> server.stop(1)));
        System.out.println(arguments[0] + " " + version + " is listening");
    }

    private static int handle(Services.Service service) {
        try {
            service.handle();
            return 200;
        } catch (Exception error) {
            System.err.println("ERROR request failed: " + error);
            return 500;
        }
    }

    private static void serveMetrics(PrometheusMeterRegistry registry) throws IOException {
        new JvmMemoryMetrics().bindTo(registry);
        new JvmGcMetrics().bindTo(registry);
        new JvmHeapPressureMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        var server = listen("METRICS_PORT");
        server.createContext("/metrics", exchange -> respond(exchange, 200, registry.scrape()));
        server.start();
    }

    private static HttpServer listen(String portVariable) throws IOException {
        var host = System.getenv().getOrDefault("BIND_ADDRESS", "0.0.0.0");
        return HttpServer.create(new InetSocketAddress(host, Integer.parseInt(System.getenv(portVariable))), 64);
    }

    private static void respond(HttpExchange exchange, int status, String text) throws IOException {
        var body = text.getBytes(StandardCharsets.UTF_8);
        exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4; charset=utf-8");
        exchange.sendResponseHeaders(status, body.length);
        try (var output = exchange.getResponseBody()) {
            output.write(body);
        }
    }
}
