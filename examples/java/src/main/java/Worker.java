import fleetmq.v1.*;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.*;

/** Runs the jobs of the queue "emails" until it is stopped. */
public class Worker {
  private static volatile boolean stopping;

  static void handle(Job job) {
    if (!job.getData().isValidUtf8()) throw new IllegalArgumentException("the address is not text");
    System.out.println("sent to " + job.getData().toStringUtf8());
  }

  /** Returns the jobs that failed. */
  static List<FailedJob> handleAll(List<Job> jobs) {
    var failed = new ArrayList<FailedJob>();
    for (var job : jobs) {
      try {
        handle(job);
      } catch (Exception error) {
        failed.add(FailedJob.newBuilder().setRef(job.getRef()).setError(error.toString()).build());
      }
    }
    return failed;
  }

  /** Handles the jobs of a response, extends their lease meanwhile, and returns the next request. */
  static WorkRequest.Builder run(Connection connection, WorkResponse response) throws Exception {
    var running = CompletableFuture.supplyAsync(() -> handleAll(response.getJobsList()));
    var leaseMs = response.getLease().getSeconds() * 1000 + response.getLease().getNanos() / 1_000_000;
    var cursor = response.getCursor();
    while (true) {
      try {
        var failed = running.get(leaseMs / 3, TimeUnit.MILLISECONDS);
        return WorkRequest.newBuilder().setCursor(cursor).addAllFailed(failed);
      } catch (TimeoutException stillRunning) {
        cursor = work(connection, WorkRequest.newBuilder().setCursor(cursor).setExtend(true)).getCursor();
      }
    }
  }

  static WorkResponse work(Connection connection, WorkRequest.Builder request) throws InterruptedException {
    var response = connection.call(stub -> stub.work(request.setQueue("emails").setMaxJobs(10).build()));
    response.getWarningsList().forEach(System.err::println);
    return response;
  }

  public static void main(String[] args) throws Exception {
    var connection = new Connection();
    var stopped = new CompletableFuture<Void>();
    Runtime.getRuntime().addShutdownHook(new Thread(() -> {
      stopping = true;
      stopped.join();
    }));

    var request = WorkRequest.newBuilder();
    try {
      while (!stopping) {
        var response = work(connection, request); // Completes the previous jobs, except the failed ones.
        request = run(connection, response);
      }
      work(connection, request.setLeave(true));
    } finally {
      stopped.complete(null);
    }
  }
}
