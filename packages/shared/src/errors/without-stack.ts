/** Capturing a stack trace is most of the cost of an error, which matters where one request can cause thousands. */
const settings = Error as { stackTraceLimit?: number | undefined };

/** The errors that `work` creates have no stack trace. */
export function withoutStack<Result>(work: () => Result): Result {
  const { stackTraceLimit } = settings;
  settings.stackTraceLimit = 0;
  try {
    return work();
  } finally {
    settings.stackTraceLimit = stackTraceLimit;
  }
}
