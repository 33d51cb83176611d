// Publishes its arguments to the topic "orders", and then consumes that topic in a group until it is stopped.
import fleetmq.v1.*;
import fleetmq.v1.MessageServiceGrpc.MessageServiceBlockingStub;

volatile boolean stopping;

void main(String[] args) throws Exception {
  var connection = new Connection();
  for (var text : args) {
    var request = PublishRequest.newBuilder().setTopic("orders").setIdempotencyKey(UUID.randomUUID().toString());
    request.addMessagesBuilder().setKey("table-7").setText(text);
    connection.call(MessageServiceBlockingStub::publish, request.build(), () -> true);
  }

  var stopped = new CompletableFuture<Void>();
  Runtime.getRuntime().addShutdownHook(new Thread(() -> {
    stopping = true;
    stopped.join();
  }));

  var request = PullRequest.newBuilder().setTopic("orders").setGroup("baristas").setMemberId(UUID.randomUUID().toString());
  try {
    while (!request.getLeave()) {
      request.setLeave(stopping); // The last call only commits and leaves the group.
      var response = connection.call(MessageServiceBlockingStub::pull, request.build(), () -> stopping);
      response.getWarningsList().forEach(System.err::println);
      for (var message : response.getMessagesList()) {
        IO.println(message.getKey() + ": " + message.getData().toStringUtf8());
      }
      request.setCursor(response.getCursor()); // The next call commits these messages.
    }
  } finally {
    stopped.complete(null);
  }
}
