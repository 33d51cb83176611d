import java.time.Duration;
import java.util.*;
import org.apache.kafka.clients.admin.*;
import org.apache.kafka.clients.consumer.KafkaShareConsumer;
import org.apache.kafka.clients.producer.*;
import org.apache.kafka.common.acl.*;
import org.apache.kafka.common.resource.*;
import org.apache.kafka.common.serialization.*;
import org.apache.kafka.streams.*;
import org.apache.kafka.streams.kstream.Consumed;

/** Gives a Kafka a topic, an ACL, a share group and a streams group. Arguments: its address, and a directory. */
public class GroupKinds {
  public static void main(String[] args) throws Exception {
    Map<String, Object> common = Map.of("bootstrap.servers", args[0]);
    var admin = Admin.create(common);
    admin.createTopics(List.of(new NewTopic("orders", 1, (short) 1))).all().get();
    var prefix = new ResourcePattern(ResourceType.TOPIC, "ord", PatternType.PREFIXED);
    var entry = new AccessControlEntry("User:ann", "*", AclOperation.READ, AclPermissionType.ALLOW);
    admin.createAcls(List.of(new AclBinding(prefix, entry))).all().get();
    var producer = new KafkaProducer<>(common, new StringSerializer(), new StringSerializer());
    producer.send(new ProducerRecord<>("orders", "one")).get();

    var settings = new Properties();
    settings.putAll(common);
    settings.putAll(Map.of("application.id", "totals", "group.protocol", "streams"));
    settings.putAll(Map.of("state.dir", args[1], "commit.interval.ms", "100"));
    var builder = new StreamsBuilder();
    builder.stream("orders", Consumed.with(Serdes.String(), Serdes.String())).foreach((key, value) -> {});
    new KafkaStreams(builder.build(), settings).start();

    Map<String, Object> sharing = Map.of("bootstrap.servers", args[0], "group.id", "pickers");
    var consumer = new KafkaShareConsumer<>(sharing, new StringDeserializer(), new StringDeserializer());
    consumer.subscribe(List.of("orders"));
    while (admin.listGroups().valid().get().size() < 2
        || admin.listConsumerGroupOffsets("totals").partitionsToOffsetAndMetadata().get().isEmpty()) {
      consumer.poll(Duration.ofMillis(200));
    }
    System.exit(0);
  }
}
