// Makes Flink's exactly-once sink commit transactions that the server has aborted or evicted. The server keeps 20 transactional IDs.
import java.util.*;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.*;
import org.apache.flink.runtime.state.*;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.producer.ProducerRecord;

public class FlinkRecovery extends Checks {
  static String savepoints;

  public static void main(String[] args) throws Exception {
    connect(args[0]);
    savepoints = "file://" + args[1];
    check("a job with long IDs restores a savepoint whose transactional IDs were evicted", FlinkRecovery::oldSavepoint);
    check("a job continues after a transaction has timed out", FlinkRecovery::timeout);
    System.exit(0);
  }

  static void oldSavepoint() throws Exception {
    var name = createTopics("evicted");
    var id = name.repeat(50);
    var first = start(name, id, 900_000, Map.of("execution.checkpointing.interval", "1 h"));
    write(name, "before");
    waitFor("the record", () -> !values(name + "-output", "isolation.level=read_uncommitted").isEmpty());
    var savepoint = first.stopWithSavepoint(false, savepoints, SavepointFormatType.CANONICAL).get(90, TimeUnit.SECONDS);

    // Each ID is initialized three times, because the server first evicts those that have had only two epochs.
    for (int index = 0; index < 120; index++) admin.fenceProducers(List.of("other-" + index / 3)).all().get();
    assertEqual(admin.listTransactions().all().get().stream().anyMatch(each -> each.transactionalId().startsWith(id)), false);

    var second = start(name, id, 900_000, Map.of("execution.checkpointing.interval", "500 ms", "execution.state-recovery.path", savepoint));
    write(name, "after");
    waitFor("the next record", () -> values(name + "-output").contains("after"));
    assertEqual(values(name + "-output"), List.of("before", "after"));
    second.cancel().get(90, TimeUnit.SECONDS);
  }

  /** The records of that transaction are lost, as on Kafka. */
  static void timeout() throws Exception {
    var name = createTopics("slow");
    var job = start(name, name, 5_000, Map.of("execution.checkpointing.interval", "500 ms"));
    write(name, "slow");
    waitFor("a later record", () -> {
      write(name, "after");
      return values(name + "-output").contains("after");
    });
    assertEqual(values(name + "-output", "isolation.level=read_uncommitted").contains("slow"), true);
    assertEqual(values(name + "-output").contains("slow"), false);
    job.cancel().get(90, TimeUnit.SECONDS);
  }

  /** Delays the checkpoint after the record "slow", and with it the commit, until the transaction has timed out. */
  public static class SlowCheckpoint implements MapFunction<String, String>, CheckpointedFunction {
    private boolean isDue;

    public String map(String value) {
      isDue |= value.equals("slow");
      return value;
    }

    public void snapshotState(FunctionSnapshotContext context) throws Exception {
      if (!isDue) return;
      isDue = false;
      waitFor("the timeout", () -> {
        var transactions = admin.listTransactions().all().get();
        return transactions.stream().anyMatch(each -> each.state() == TransactionState.COMPLETE_ABORT);
      });
    }

    public void initializeState(FunctionInitializationContext context) {}
  }

  static String createTopics(String name) throws Exception {
    createTopic(name + "-output", 1);
    return createTopic(name, 1);
  }

  static void write(String topic, String value) throws Exception {
    try (var producer = producer()) {
      producer.send(new ProducerRecord<>(topic, value)).get();
    }
  }

  static JobClient start(String input, String id, int timeoutMs, Map<String, String> settings) throws Exception {
    var configuration = Configuration.fromMap(settings);
    configuration.setString("rest.bind-address", "127.0.0.1");
    configuration.setString("jobmanager.bind-host", "127.0.0.1");
    var flink = StreamExecutionEnvironment.createLocalEnvironment(1, configuration);
    var source = KafkaSource.<String>builder()
        .setBootstrapServers(servers)
        .setTopics(input)
        .setGroupId(id)
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    var serializer = KafkaRecordSerializationSchema.builder().setTopic(input + "-output");
    var sink = KafkaSink.<String>builder()
        .setBootstrapServers(servers)
        .setRecordSerializer(serializer.setValueSerializationSchema(new SimpleStringSchema()).build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(id)
        .setProperty("transaction.timeout.ms", "" + timeoutMs)
        .build();
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), input).map(new SlowCheckpoint()).sinkTo(sink);
    return flink.executeAsync();
  }
}
