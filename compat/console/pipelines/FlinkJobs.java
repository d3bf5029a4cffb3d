import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/** Two jobs, neither of which joins its group. Flink commits only at checkpoints, and by default it takes none. */
public final class FlinkJobs {
  private static final long CHECKPOINT_INTERVAL_MS = 30_000;

  private static void start(StreamExecutionEnvironment environment, String servers, String topic, String group) throws Exception {
    KafkaSource<String> source = KafkaSource.<String>builder()
        .setBootstrapServers(servers).setTopics(topic).setGroupId(group)
        .setValueOnlyDeserializer(new SimpleStringSchema()).build();
    environment.fromSource(source, WatermarkStrategy.noWatermarks(), topic).map(value -> topic + " " + value).print();
    environment.executeAsync(group);
  }

  public static void main(String[] arguments) throws Exception {
    start(StreamExecutionEnvironment.createLocalEnvironment(1), arguments[0], "trips", "flink");
    var withCheckpoints = StreamExecutionEnvironment.createLocalEnvironment(1).enableCheckpointing(CHECKPOINT_INTERVAL_MS);
    start(withCheckpoints, arguments[0], "payments", "checkpointed-flink");

    System.out.println("ready");
    Thread.currentThread().join();
  }
}
