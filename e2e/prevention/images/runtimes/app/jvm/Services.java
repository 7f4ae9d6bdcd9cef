import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicLong;

/** The request handlers of the JVM cases. */
final class Services {
    interface Service {
        void handle() throws Exception;
    }

    /** The latest response. Storing it keeps the compiler from removing the short-lived allocations. */
    static volatile Object response;

    static Service create(String name, String version, MeterRegistry registry) {
        Service service = switch (name) {
            case "accounts" -> createAccounts();
            case "catalog" -> createCatalog();
            case "checkout" -> createCheckout(version);
            case "orders" -> createOrders(registry);
            case "search" -> createSearch();
            default -> throw new IllegalArgumentException("unknown service: " + name);
        };
        return () -> {
            service.handle();
            response = allocate(400);
        };
    }

    /** Opens a session per request and never expires it. */
    private static Service createAccounts() {
        var sessions = new ConcurrentHashMap<UUID, Object>();
        return () -> sessions.put(UUID.randomUUID(), allocate(152));
    }

    /** Caches products, up to CACHE_ENTRIES. */
    private static Service createCatalog() {
        var products = createLruCache(Integer.parseInt(System.getenv("CACHE_ENTRIES")));
        return () -> products.computeIfAbsent(ThreadLocalRandom.current().nextInt(1500), id -> allocate(100));
    }

    /** Stores responses by idempotency key. Version 2.5.0 loses the bound on their number. */
    private static Service createCheckout(String version) {
        var responses = createLruCache(version.equals("2.5.0") ? Integer.MAX_VALUE : 100);
        return () -> responses.put(UUID.randomUUID(), allocate(124));
    }

    /** Queries through a pool. The early return for a duplicate order does not release its connection. */
    private static Service createOrders(MeterRegistry registry) {
        var config = new HikariConfig();
        config.setJdbcUrl(System.getenv("DATABASE_URL"));
        config.setMinimumIdle(4);
        config.setMaximumPoolSize(30);
        config.setConnectionTimeout(3000);
        config.setInitializationFailTimeout(120_000);
        config.setMetricRegistry(registry);
        var pool = new HikariDataSource(config);
        var orders = new AtomicLong();
        return () -> {
            var connection = pool.getConnection();
            try (var statement = connection.createStatement()) {
                statement.execute("SELECT now()");
            }
            boolean isDuplicate = orders.incrementAndGet() % 31 == 0;
            if (!isDuplicate) {
                connection.close();
            }
        };
    }

    /** Holds the latest result sets for paging, long enough that they are promoted to the old generation. */
    private static Service createSearch() {
        var results = createLruCache(140);
        return () -> results.put(UUID.randomUUID(), allocate(160));
    }

    private static Map<Object, Object> createLruCache(int maxEntries) {
        return Collections.synchronizedMap(new LinkedHashMap<>(16, 0.75f, true) {
            @Override
            protected boolean removeEldestEntry(Map.Entry<Object, Object> eldest) {
                return size() > maxEntries;
            }
        });
    }

    /** Returns an object graph whose size varies around the given mean. */
    private static Object allocate(int meanKibibytes) {
        return new byte[ThreadLocalRandom.current().nextInt(meanKibibytes / 2, meanKibibytes * 3 / 2 + 1)][1004];
    }
}
