/**
 * The defaults that `connect({ defaults })` selects. A set is named after the release that introduced it and must never
 * change afterward, because programs rely on it. A later recommendation gets a new name.
 *
 * Source: docs/using/recommended-settings.md. A recommendation that depends on the application, such as a job's timeout, has no default.
 */
import { type CheckMode, is, type Rule } from './check-options.ts';

/** A lenient client only warns of another value, and its new groups then skip records. YAML turns an unquoted 0.8 into a number. */
const spellings: readonly unknown[] = ['0.8', '0.8.0', 0.8];

export const defaultsRule: Rule = is.rule('the string "0.8"', (value) => spellings.includes(value));

/** Returns the defaults that the option selects. A client that can go offline already waits for as long as it is offline. */
export function defaultsOf(name: '0.8' | undefined, canGoOffline: boolean): CheckMode['defaults'] {
  if (name === undefined) return undefined;
  return { groupFrom: 'earliest', waitsThroughOutages: !canGoOffline };
}

/** Adds the client's default `unavailableTimeoutMs` to the checked options of a feed. One that has an end should still fail. */
export function withOutageDefault<Options extends { readonly unavailableTimeoutMs?: number | undefined }>(
  mode: CheckMode,
  options: Options,
  hasEnd: boolean,
): Options {
  if (hasEnd || !mode.defaults?.waitsThroughOutages) return options;
  return { unavailableTimeoutMs: Number.POSITIVE_INFINITY, ...options };
}

/**
 * Continues the message for a missing topic. Only a client with `defaults` names the calls, because the CLI and the console
 * have none, and show their client's messages to people who are not writing code.
 */
export function createAdviceOf({ defaults }: CheckMode): string {
  if (defaults === undefined) return '';
  return '; check the name, or create it with admin.topics.create(), or for jobs with admin.queues.create()';
}
