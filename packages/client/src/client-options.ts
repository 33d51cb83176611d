/** The options of `connect` that all platforms share, and their validation. */
import type { Clock, Timers } from '@fleetmq/shared';
import { type Auth, authRule } from './auth/options.ts';
import { checkOptions, is, type Rules } from './options/check-options.ts';
import { isInteractive, isInteractiveClient } from './options/defaults.ts';
import type { TracingHooks } from './producer/tracing-hooks.ts';
import { cancelled } from './rpc/errors.ts';

/** The options that every `connect` accepts. */
export interface ClientOptions {
  /**
   * Identifies the application in logs, metrics and quotas. Default `fleetmq`, at most 249 bytes. Kafka: `client.id`.
   */
  readonly clientId?: string | undefined;
  /** The default timeout of a call, including its retries. Default 30,000 ms. Kafka: `default.api.timeout.ms`. */
  readonly timeoutMs?: number | undefined;
  /**
   * The credentials for a secured cluster: `{ username, password }`, or `{ token }` with a string or a function. With a
   * password or a function, the client renews its token before it expires, unnoticed by producers and consumers. Kafka:
   * `sasl.jaas.config`.
   */
  readonly auth?: Auth | undefined;
  /**
   * Allows credentials to be sent over `http://` to other machines, where anyone on the network path can take the
   * token. It is meant for a service mesh that encrypts the traffic itself. Default false.
   */
  readonly allowPlaintextAuth?: boolean | undefined;
  /**
   * Traces sends, handlers and admin calls: the result of `openTelemetry()` from `@fleetmq/client/tracing`. Default:
   * none.
   */
  readonly tracing?: { readonly hooks: TracingHooks } | undefined;
  /** Cancels `connect` itself. It has no effect on the client afterwards. */
  readonly signal?: AbortSignal | undefined;
  /**
   * A test's clock, for record timestamps and deadlines. If it has timers, they are used too. Default: the platform's.
   */
  readonly clock?: Clock | (Clock & Timers) | undefined;
}

const clientRules: Rules<ClientOptions> = {
  clientId: is.rule(
    'a string of at most 249 bytes',
    (value) => is.string.accepts(value) && new TextEncoder().encode(value as string).length <= 249,
  ),
  timeoutMs: is.number(1),
  auth: authRule,
  allowPlaintextAuth: is.boolean,
  tracing: is.rule("the result of openTelemetry() from '@fleetmq/client/tracing'", (value) => 'hooks' in Object(value)),
  signal: is.signal,
  clock: is.objectWith('a clock with wallMs() and monotonicMs()', 'wallMs', 'monotonicMs'),
};

const tlsAdvice = 'use an https:// address for TLS';

/** Checks the options of a `connect`; `rules` are for those that its platform adds. */
export function checkConnectOptions<Options extends ClientOptions>(
  options: Options,
  rules: NoInfer<Rules<Omit<Options, keyof ClientOptions>>>,
): Options {
  const allRules = { ...rules, ...clientRules } as Rules<Options>;
  const checked = checkOptions('connect()', options, allRules, { hints: { ssl: tlsAdvice, tls: tlsAdvice } });
  if (checked.signal?.aborted === true) throw cancelled(checked.signal.reason);
  return isInteractiveClient(options) ? { ...checked, [isInteractive]: true } : checked;
}
