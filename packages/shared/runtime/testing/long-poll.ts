/** For tests that a long poll returns early: if it waits for its `max_wait` instead, the call is aborted and the test fails. */

/** The test must raise the server's limit on waits to this. */
export const longestWaitMs = 300_000;
export const longestWait = { seconds: 300n, nanos: 0 };

/** The signal ends the call and not the deadline, because a server shortens its wait to fit the deadline. */
export const beforeMaxWait = (): { signal: AbortSignal; timeoutMs: number } => ({
  signal: AbortSignal.timeout(120_000),
  timeoutMs: 2 * longestWaitMs,
});
