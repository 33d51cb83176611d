// Copies a topic with Flink's exactly-once sink. The job fails after it has written records that no checkpoint covers.
import java.util.*;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.kafka.sink.*;
import org.apache.flink.connector.kafka.source.KafkaSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.state.*;
import org.apache.flink.streaming.api.checkpoint.CheckpointedFunction;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.kafka.clients.producer.ProducerRecord;

public class Flink extends Checks {
  static final AtomicBoolean hasFailed = new AtomicBoolean();

  /** Fails the first checkpoint after record 150. The sink has flushed its transaction by then, but not committed it. */
  public static class FailOnce implements MapFunction<String, String>, CheckpointedFunction {
    private boolean isDue;

    public String map(String value) {
      isDue |= value.equals("150");
      return value;
    }

    public void snapshotState(FunctionSnapshotContext context) {
      if (isDue && !hasFailed.getAndSet(true)) throw new IllegalStateException("the planned failure");
    }

    public void initializeState(FunctionInitializationContext context) {}
  }

  public static void main(String[] args) throws Exception {
    connect(args[0]);
    for (var naming : List.of(TransactionNamingStrategy.INCREMENTING, TransactionNamingStrategy.POOLING)) {
      hasFailed.set(false);
      var input = createTopic(naming + "-input", 2);
      var output = createTopic(naming + "-output", 2);
      var job = start(naming, input, output);
      check(naming + ": checkpoints commit the records", () -> copy(input, output, 0, 100));
      check(naming + ": each record is committed once after a failure", () -> {
        copy(input, output, 100, 200);
        copy(input, output, 200, 300);
        if (Collections.frequency(values(output, "isolation.level=read_uncommitted"), "150") < 2) {
          throw new AssertionError("the failure left no aborted record");
        }
      });
      check(naming + ": the source commits its offsets", () -> waitFor("the offsets", () -> {
        var offsets = admin.listConsumerGroupOffsets(input).partitionsToOffsetAndMetadata().get();
        return offsets.values().stream().mapToLong(each -> each.offset()).sum() == 300;
      }));
      job.cancel().get(90, TimeUnit.SECONDS);
    }
    System.exit(0);
  }

  static JobClient start(TransactionNamingStrategy naming, String input, String output) throws Exception {
    var flink = StreamExecutionEnvironment.createLocalEnvironment(2, Configuration.fromMap(Map.of(
        "execution.checkpointing.interval", "500 ms",
        "rest.bind-address", "127.0.0.1",
        "jobmanager.bind-host", "127.0.0.1",
        // Any failure but the planned one ends the job.
        "restart-strategy.type", "fixed-delay",
        "restart-strategy.fixed-delay.attempts", "1",
        "jobmanager.execution.failover-strategy", "full")));
    var source = KafkaSource.<String>builder()
        .setBootstrapServers(servers)
        .setTopics(input)
        .setGroupId(input)
        .setValueOnlyDeserializer(new SimpleStringSchema())
        .build();
    var serializer = KafkaRecordSerializationSchema.builder().setTopic(output).setValueSerializationSchema(new SimpleStringSchema());
    var sink = KafkaSink.<String>builder()
        .setBootstrapServers(servers)
        .setRecordSerializer(serializer.build())
        .setDeliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
        .setTransactionalIdPrefix(output)
        .setTransactionNamingStrategy(naming)
        // Flink's default of an hour is above the limit, as in Kafka. This still outlasts the test, so Flink has to abort.
        .setProperty("transaction.timeout.ms", "900000")
        .build();
    flink.fromSource(source, WatermarkStrategy.noWatermarks(), input).map(new FailOnce()).sinkTo(sink);
    return flink.executeAsync();
  }

  /** Writes a range of numbers, and expects every number so far exactly once in the output. */
  static void copy(String input, String output, int from, int to) throws Exception {
    try (var producer = producer()) {
      for (int number = from; number < to; number++) producer.send(new ProducerRecord<>(input, number % 2, null, "" + number));
    }
    waitFor(to + " committed records", () -> new HashSet<>(values(output)).size() >= to);
    assertEqual(values(output).stream().map(Integer::valueOf).sorted().toList(), IntStream.range(0, to).boxed().toList());
  }
}
