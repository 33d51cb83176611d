// Runs the jobs of the queue "emails" until it is stopped.
import fleetmq.v1.*;
import fleetmq.v1.MessageServiceGrpc.MessageServiceBlockingStub;

volatile boolean stopping;

void handle(Job job) {
  if (!job.getData().isValidUtf8()) throw new IllegalArgumentException("the address is not text");
  IO.println("sent to " + job.getData().toStringUtf8());
}

/** Returns a request that lists the jobs that have failed. */
WorkRequest.Builder handleAll(List<Job> jobs) {
  var next = WorkRequest.newBuilder();
  for (var job : jobs) {
    try {
      handle(job);
    } catch (Exception error) {
      next.addFailedBuilder().setRef(job.getRef()).setError(error.toString());
    }
  }
  return next;
}

/** Handles the job of a response, extends its lease meanwhile, and returns the next request. */
WorkRequest.Builder run(Connection connection, WorkResponse response) throws Exception {
  var running = CompletableFuture.supplyAsync(() -> handleAll(response.getJobsList()));
  var leaseMs = response.getLease().getSeconds() * 1000 + response.getLease().getNanos() / 1_000_000;
  var cursor = response.getCursor();
  while (true) {
    try {
      return running.get(leaseMs / 3, TimeUnit.MILLISECONDS).setCursor(cursor);
    } catch (TimeoutException _) {
      cursor = work(connection, WorkRequest.newBuilder().setCursor(cursor).setExtend(true)).getCursor();
    }
  }
}

WorkResponse work(Connection connection, WorkRequest.Builder request) throws InterruptedException {
  request.setQueue("emails").setMaxJobs(1); // With more, a crash would repeat healthy jobs.
  var response = connection.call(MessageServiceBlockingStub::work, request.build(), () -> stopping);
  response.getWarningsList().forEach(System.err::println);
  return response;
}

void main() throws Exception {
  var connection = new Connection();
  var stopped = new CompletableFuture<Void>();
  Runtime.getRuntime().addShutdownHook(new Thread(() -> {
    stopping = true;
    stopped.join();
  }));

  try {
    // With a cursor, a retry gets the job of a lost response.
    var first = work(connection, WorkRequest.newBuilder().setExtend(true));
    var request = WorkRequest.newBuilder().setCursor(first.getCursor());
    while (!stopping) {
      var response = work(connection, request); // Completes the previous job, unless it has failed.
      request = run(connection, response);
    }
    work(connection, request.setLeave(true));
  } finally {
    stopped.complete(null);
  }
}
