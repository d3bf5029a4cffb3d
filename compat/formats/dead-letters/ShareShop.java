package shop;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.AcknowledgeType;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.serialization.StringDeserializer;

public class ShareShop {
  public static void main(String[] args) throws Exception {
    start("share", false);
    start("copied", true);
  }

  static void start(String name, boolean copiesRecords) throws Exception {
    Map<String, Object> config =
        Map.of("bootstrap.servers", Shop.BOOTSTRAP, "group.id", name, "share.acknowledgement.mode", "explicit");
    try (var admin = Admin.create(config)) {
      admin.incrementalAlterConfigs(Map.of(
          new ConfigResource(ConfigResource.Type.TOPIC, "dlq." + name),
          List.of(set("errors.deadletterqueue.group.enable", "true")),
          new ConfigResource(ConfigResource.Type.GROUP, name),
          List.of(set("share.auto.offset.reset", "earliest"), set("errors.deadletterqueue.topic.name", "dlq." + name),
              set("errors.deadletterqueue.copy.record.enable", String.valueOf(copiesRecords))))).all().get();
    }

    var consumer = new KafkaShareConsumer<>(config, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of(name));
    new Thread(() -> consume(consumer)).start();
  }

  static void consume(KafkaShareConsumer<String, String> consumer) {
    while (true) {
      for (var record : consumer.poll(Duration.ofMillis(500))) {
        try {
          Shop.process(record.topic(), record.value());
          consumer.acknowledge(record);
        } catch (IllegalStateException failure) {
          consumer.acknowledge(record, AcknowledgeType.REJECT);
        }
      }
    }
  }

  static AlterConfigOp set(String name, String value) {
    return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
  }
}
