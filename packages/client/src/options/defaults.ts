/** The defaults that depend on the platform, or on who reads the client's messages. */

/**
 * A key of `connect`'s options that only the CLI and the console set. They report an unreachable cluster in their own way, and
 * show the client's errors to people who are not writing code.
 */
export const isInteractive: unique symbol = Symbol.for('fleetmq.interactive');

export function isInteractiveClient(options: object): boolean {
  return isInteractive in options;
}

/** Continues the message for a missing topic. */
export const createAdvice =
  '; check the name, or create it with admin.topics.create(), or for jobs with admin.queues.create()';

/**
 * Adds the default `unavailableTimeoutMs` to the checked options of a feed. One that has an end should still fail. A client
 * that can go offline, and so has a `network`, already waits for as long as it is offline.
 */
export function withOutageDefault<Options extends { readonly unavailableTimeoutMs?: number | undefined }>(
  ports: { readonly network?: unknown },
  options: Options,
  hasEnd: boolean,
): Options {
  if (hasEnd || ports.network !== undefined) return options;
  return { unavailableTimeoutMs: Number.POSITIVE_INFINITY, ...options };
}
