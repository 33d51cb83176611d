/** The options of `connect` that all platforms share, and their validation. */
import type { Clock, Timers } from '@fleetmq/shared';
import { type Auth, authRule } from './auth/options.ts';
import { type CheckMode, checkOptions, is, type Rules } from './options/check-options.ts';
import { defaultsRule } from './options/defaults.ts';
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
  /**
   * Selects the defaults that are recommended for new programs. With `'0.8'`, `strict` is true, and a new group starts
   * at `'earliest'`. In Node, `unavailableTimeoutMs` is Infinity for an event feed, a query with `follow` and a
   * consumer without `until`. An option that you set yourself takes precedence. `'0.8'` is the only version so far, and
   * later releases do not change what it means. An unknown version is ignored with a warning, unless the client is
   * strict.
   */
  readonly defaults?: '0.8' | undefined;
  /**
   * Makes every call of this client refuse an unknown or malformed option, or an unknown field of a record. Default true.
   * A client from `/node` or `/web` without `defaults` has false, which ignores the keys that may be the application's own.
   *
   * @see docs/reference/client-api.md#unknown-options
   */
  readonly strict?: boolean | undefined;
  /** Cancels `connect` itself. It has no effect on the client afterwards. */
  readonly signal?: AbortSignal | undefined;
  /**
   * A test's clock, for record timestamps and deadlines. If it has timers, they are used too. Default: the platform's.
   */
  readonly clock?: Clock | (Clock & Timers) | undefined;
}

export const clientRules: Rules<ClientOptions> = {
  clientId: is.rule(
    'a string of at most 249 bytes',
    (value) => is.string.accepts(value) && new TextEncoder().encode(value as string).length <= 249,
  ),
  timeoutMs: is.number(1),
  auth: authRule,
  allowPlaintextAuth: is.boolean,
  tracing: is.rule("the result of openTelemetry() from '@fleetmq/client/tracing'", (value) => 'hooks' in Object(value)),
  defaults: defaultsRule,
  strict: is.boolean,
  signal: is.signal,
  clock: is.objectWith('a clock with wallMs() and monotonicMs()', 'wallMs', 'monotonicMs'),
};

export function modeOf(options: ClientOptions): CheckMode {
  const { defaults, strict } = Object(options) as ClientOptions;
  return { isStrict: defaultsRule.accepts(defaults) ? strict !== false : strict === true };
}

/** Checks the options of a `connect`; `rules` are for those that its platform adds. */
export function checkConnectOptions<Options extends ClientOptions>(
  options: Options,
  rules: NoInfer<Rules<Omit<Options, keyof ClientOptions>>>,
): Options {
  const given = Object(options) as Record<string, unknown>;
  const { url, brokers, tls } = given;
  const mode = modeOf(options);
  // These options are newer than 0.1.0, when `tls: false` could only be the application's own key.
  const isOff = (name: string): boolean =>
    !mode.isStrict && ['auth', 'tls', 'tracing'].includes(name) && given[name] === false;
  const entries = Object.entries({ ...rules, ...clientRules }).filter(([name]) => !isOff(name));
  const allRules = Object.fromEntries(entries) as Rules<Options>;
  // A request for TLS must not be ignored, unless the connection has TLS anyway.
  const hasTls = ('tls' in rules && Boolean(tls)) || String(url ?? brokers).startsWith('https:');
  const advice = 'use an https:// address for TLS';
  const checked = checkOptions(mode, 'connect()', options, allRules, {
    added: ['defaults', 'strict', 'connectTimeoutMs'],
    hints: hasTls ? {} : { ssl: advice, tls: advice },
    shared: url === undefined ? [] : ['broker'],
  });
  if (checked.signal?.aborted === true) throw cancelled(checked.signal.reason);
  return checked;
}
