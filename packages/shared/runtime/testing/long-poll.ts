/** For tests that a long poll returns early: if it waits for its `max_wait` instead, the call is aborted and the test fails. */

/** The longest `max_wait` that brokers and gateways grant by default. */
export const longestWait = { seconds: 30n, nanos: 0 };

/** A signal and not a deadline, because a server shortens its wait to fit the deadline of the call. */
export const beforeMaxWait = (): { signal: AbortSignal } => ({ signal: AbortSignal.timeout(25_000) });
