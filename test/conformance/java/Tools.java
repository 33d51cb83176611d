// Runs Kafka's command-line tools in one JVM, and checks what they print.
import java.io.*;
import java.lang.reflect.InvocationTargetException;
import java.nio.file.*;
import java.util.*;
import java.util.regex.Pattern;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.utils.internals.Exit;

public class Tools extends Checks {
  static final Map<String, String> classes = Map.of(
      "topics", "TopicCommand", "configs", "ConfigCommand", "consumer-groups", "consumer.group.ConsumerGroupCommand",
      "get-offsets", "GetOffsetShell", "delete-records", "DeleteRecordsCommand", "log-dirs", "LogDirsCommand",
      "acls", "AclCommand", "cluster", "ClusterTool");

  /** Ends a tool in place of System.exit. */
  static class Exited extends Error {}

  /** The arguments are an open server, a secured one, and a directory with admin.properties and alice.properties for it. */
  public static void main(String[] arguments) {
    connect(arguments[0]);
    var directory = Path.of(arguments[2]);
    Exit.setExitProcedure((status, message) -> {
      // Some tools catch the error and print it.
      System.setOut(new PrintStream(OutputStream.nullOutputStream()));
      System.setErr(System.out);
      throw new Exited();
    });
    check("kafka-topics", Tools::topics);
    check("kafka-configs", Tools::configs);
    check("kafka-get-offsets", Tools::offsets);
    check("kafka-consumer-groups", Tools::groups);
    check("kafka-log-dirs", () -> expect("log-dirs --describe --topic-list tools", "\"partition\":\"tools-0\",\"size\":[1-9]"));
    check("kafka-delete-records", () -> deleteRecords(directory));
    check("kafka-cluster", () -> expect("cluster cluster-id", "Cluster ID: " + admin.describeCluster().clusterId().get()));
    servers = arguments[1];
    check("kafka-acls with SCRAM", () -> acls(directory));
    System.exit(0);
  }

  /** Runs a tool, and matches each pattern against its output, in which every run of white space is one space. */
  static String expect(String command, String... patterns) throws Exception {
    var words = (command + " --bootstrap-server " + servers).split(" ");
    var tool = Class.forName("org.apache.kafka.tools." + classes.get(words[0]));
    var bytes = new ByteArrayOutputStream();
    PrintStream out = System.out, err = System.err;
    System.setOut(new PrintStream(bytes));
    System.setErr(System.out);
    try {
      tool.getMethod("main", String[].class).invoke(null, (Object) Arrays.copyOfRange(words, 1, words.length));
    } catch (InvocationTargetException error) {
      if (!(error.getCause() instanceof Exited)) System.out.println(error.getCause());
    } finally {
      System.setOut(out);
      System.setErr(err);
    }
    err.println("$ kafka-" + command + "\n" + bytes);
    var output = bytes.toString().replaceAll("\\s+", " ").trim();
    for (var pattern : patterns) {
      if (!Pattern.compile(pattern).matcher(output).find()) throw new AssertionError(command + " printed no " + pattern + ": " + output);
    }
    return output;
  }

  static void topics() throws Exception {
    expect("topics --create --topic tools --partitions 1 --config retention.ms=3600000", "^Created topic tools");
    expect("topics --create --topic tools", "already exists");
    expect("topics --create --topic wide --replication-factor 3", "Error while executing topic command");
    expect("topics --alter --topic tools --partitions 2", "^$");
    expect("topics --describe --topic tools", "PartitionCount: 2 ReplicationFactor: 2 Configs: retention.ms=3600000 ", "Partition: 1 Leader: 0");
    expect("topics --describe --under-replicated-partitions", "^$");
    expect("topics --describe --under-min-isr-partitions", "^$");
    expect("topics --create --topic doomed", "^Created");
    expect("topics --delete --topic doomed", "^$");
    expect("topics --list --exclude-internal", "^tools$");
  }

  static void configs() throws Exception {
    var topic = "configs --entity-type topics --entity-name tools ";
    expect(topic + "--alter --add-config segment.ms=60000,cleanup.policy=[compact,delete] --delete-config retention.ms", "^Completed");
    expect(topic + "--describe", "cleanup.policy=compact,delete ", "segment.ms=60000 ", "^(?!.*retention.ms)");
    expect(topic + "--describe --all", "retention.ms=604800000 ");
    expect(topic + "--alter --add-config unclean.leader.election.enable=true", "^Completed");
    expect(topic + "--describe", "unclean.leader.election.enable=false ");
    expect("configs --entity-type brokers --entity-name 0 --describe --all", "message.max.bytes=1048576 ");
    expect("configs --entity-type brokers --entity-default --alter --add-config log.retention.ms=1", "fleetmq cluster alter");
    expect("configs --entity-type users --describe", "UnsupportedVersionException");
  }

  static void offsets() throws Exception {
    long now = System.currentTimeMillis();
    try (var producer = producer()) {
      for (int index = 0; index < 10; index++) producer.send(new ProducerRecord<>("tools", 0, now + index % 8, "key " + index, "value"));
    }
    expect("get-offsets --topic tools", "^tools:0:10 tools:1:0$");
    expect("get-offsets --topic tools --time earliest", "^tools:0:0 tools:1:0$");
    expect("get-offsets --topic tools --time max-timestamp", "^tools:0:7$");
    expect("get-offsets --topic tools --time " + (now + 3), "^tools:0:3$");
  }

  static void groups() throws Exception {
    var group = "consumer-groups --group tools ";
    try (var member = consumer("group.id=tools", "client.id=reader", "max.poll.records=6")) {
      member.subscribe(List.of("tools"));
      waitFor("records", () -> !member.poll(pollTime).isEmpty());
      member.commitSync();
      expect("consumer-groups --list --state", "tools Stable");
      expect(group + "--describe", "tools tools 0 6 10 4 reader-\\S+ /127.0.0.1 reader");
      expect(group + "--describe --members --verbose", "reader 2 .*tools:0,1");
      expect(group + "--describe --state", "range Stable 1");
      expect(group + "--reset-offsets --topic tools --to-earliest --execute", "can only be reset if the group 'tools' is inactive");
      expect(group + "--delete-offsets --topic tools", "actively subscribed");
      expect(group + "--delete", "GroupNotEmptyException");
    }
    expect(group + "--reset-offsets --topic tools:0 --shift-by -4 --execute", "tools tools 0 2$");
    expect(group + "--describe", "no active members", "tools tools 0 2 10 8 ");
    expect(group + "--delete-offsets --topic tools:0", "tools 0 Successful");
    expect(group + "--describe", "^(?!.*tools tools 0)", "tools tools 1 0 0 0 ");
    expect(group + "--delete", "was successful");
    expect(group + "--describe", "GroupIdNotFoundException|does not exist");
    expect("consumer-groups --group new --reset-offsets --topic tools:0 --to-latest --execute", "new tools 0 10$");
    expect("consumer-groups --group new --describe", "new tools 0 10 10 0 ");
  }

  static void deleteRecords(Path directory) throws Exception {
    var plan = "{\"version\": 1, \"partitions\": [{\"topic\": \"tools\", \"partition\": 0, \"offset\": 4}]}";
    var file = Files.writeString(directory.resolve("delete.json"), plan);
    expect("delete-records --offset-json-file " + file, "partition: tools-0 low_watermark: 4");
    assertEqual(read("tools").get(0).offset(), 4L);
  }

  static void acls(Path directory) throws Exception {
    var asAdmin = " --command-config " + directory.resolve("admin.properties");
    var aliceFile = directory.resolve("alice.properties");
    var alice = Files.readAllLines(aliceFile).toArray(String[]::new);
    Work write = () -> {
      try (var producer = producer(alice)) {
        producer.send(new ProducerRecord<>("orders", "one coffee")).get();
      }
    };
    var grant = " --allow-principal User:alice --producer --consumer --topic orders --group billing" + asAdmin;
    expect("topics --create --topic orders" + asAdmin, "^Created");
    assertThrows(TopicAuthorizationException.class, write);
    expect("acls --add" + grant, "^(?!.*Error)");
    expect("acls --list --topic orders" + asAdmin, "principal=User:alice, host=\\*, operation=WRITE, permissionType=ALLOW");
    write.run();
    assertEqual(values("orders", alice), List.of("one coffee"));
    expect("acls --list --command-config " + aliceFile, "ClusterAuthorizationException");
    expect("acls --add --allow-principal User:alice --operation ClusterAction --cluster" + asAdmin, "ClusterAction is not needed");
    expect("acls --remove --force" + grant, "^(?!.*Error)");
    expect("acls --list --principal User:alice" + asAdmin, "^(?!.*(operation=|Error))");
    assertThrows(TopicAuthorizationException.class, write);
  }
}
