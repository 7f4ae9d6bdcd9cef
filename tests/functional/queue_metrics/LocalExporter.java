import com.sun.net.httpserver.HttpServer;
import io.prometheus.client.exporter.common.TextFormat;
import io.prometheus.cloudwatch.CloudWatchCollector;
import java.io.OutputStreamWriter;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.cloudwatch.CloudWatchClient;
import software.amazon.awssdk.services.resourcegroupstaggingapi.ResourceGroupsTaggingApiClient;

/**
 * Serves cloudwatch_exporter's collector on loopback. Its own server has no setting for the AWS endpoint.
 *
 * <p>The arguments are the port, the endpoint and the configuration file, which is read at every scrape.
 */
public class LocalExporter {
  public static void main(String[] args) throws Exception {
    URI endpoint = URI.create(args[1]);
    var cloudWatch = CloudWatchClient.builder().region(Region.EU_WEST_1).endpointOverride(endpoint).build();
    var tags = ResourceGroupsTaggingApiClient.builder().region(Region.EU_WEST_1).endpointOverride(endpoint).build();
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", Integer.parseInt(args[0])), 0);
    server.createContext("/metrics", exchange -> {
      var samples = new CloudWatchCollector(Files.readString(Path.of(args[2])), cloudWatch, tags) {}.collect();
      exchange.getResponseHeaders().set("Content-Type", TextFormat.CONTENT_TYPE_004);
      exchange.sendResponseHeaders(200, 0);
      try (var writer = new OutputStreamWriter(exchange.getResponseBody())) {
        TextFormat.write004(writer, Collections.enumeration(samples));
      }
    });
    server.start();
  }
}
