// Set-ups that only `--testcontainers` is tested with, followed by those of the image.
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.kafka.ConfluentKafkaContainer;

public class Further {
  public static void main(String[] args) {
    Modules.run("a schema registry, whose topic a tool lists", () -> {
      try (var network = Network.newNetwork();
          var kafka = new ConfluentKafkaContainer(args[0]);
          var registry = new GenericContainer<>("confluentinc/cp-schema-registry:7.6.1")) {
        kafka.withNetwork(network).withListener("events:19092").start();
        registry.withNetwork(network).withExposedPorts(8081)
          .withEnv("SCHEMA_REGISTRY_HOST_NAME", "registry")
          .withEnv("SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS", "PLAINTEXT://events:19092")
          .start();

        var address = URI.create("http://" + registry.getHost() + ":" + registry.getMappedPort(8081) + "/subjects/orders/versions");
        var schema = HttpRequest.BodyPublishers.ofString("{\"schema\": \"\\\"string\\\"\"}");
        var request = HttpRequest.newBuilder(address).header("Content-Type", "application/json").POST(schema).build();
        var response = HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) return response.body();

        var result = kafka.execInContainer("kafka-topics", "--bootstrap-server", "events:19092", "--list");
        return result.getStdout().contains("_schemas") ? Modules.exchange(kafka.getBootstrapServers()) : result.toString();
      }
    });
    Modules.main(args);
  }
}
