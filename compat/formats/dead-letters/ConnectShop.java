package shop;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.cli.ConnectStandalone;
import org.apache.kafka.connect.sink.SinkRecord;
import org.apache.kafka.connect.transforms.Transformation;

public class ConnectShop implements Transformation<SinkRecord> {
  public static void main(String[] args) throws Exception {
    Files.writeString(Path.of("worker.properties"), """
        bootstrap.servers=%s
        listeners=http://127.0.0.1:0
        plugin.discovery=service_load
        offset.storage.file.filename=offsets
        key.converter=org.apache.kafka.connect.storage.StringConverter
        value.converter=org.apache.kafka.connect.storage.StringConverter
        """.formatted(Shop.BOOTSTRAP));
    Files.writeString(Path.of("sink.properties"), """
        name=sink
        connector.class=FileStreamSink
        topics=connect
        transforms=shop
        transforms.shop.type=shop.ConnectShop
        errors.tolerance=all
        errors.deadletterqueue.topic.name=connect-dlq
        errors.deadletterqueue.context.headers.enable=true
        """);
    ConnectStandalone.main(new String[] {"worker.properties", "sink.properties"});
  }

  public SinkRecord apply(SinkRecord record) {
    Shop.process(record.topic(), record.value());
    return record;
  }

  public ConfigDef config() {
    return new ConfigDef();
  }

  public void configure(Map<String, ?> configs) {}

  public void close() {}
}
