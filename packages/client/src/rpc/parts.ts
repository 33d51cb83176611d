/**
 * Loads the parts of the client that a simple consumer does not need, each when it is first used, so that a bundler can put
 * them in separate files. Node supplies the most common ones from the start (`node/initial-parts.ts`).
 *
 * Public classes and the checks that throw synchronously stay outside the parts. Code outside may import only types
 * from a part, because bundlers split by file: even an enum would bring all the descriptors of its `.proto` file.
 */
import { DomainError } from '@fleetmq/shared';
import type { CallBounds } from '../options/call-bounds.ts';
import { is, isPlainObject, timerMsMax } from '../options/check-options.ts';
import { describeThrown } from '../values/thrown.ts';
import { toClientError, withOutcome } from './errors.ts';
import { keepOpening } from './outages.ts';
import type { ClientPorts } from './ports.ts';
import { withDeadline, withRetries } from './retry.ts';

type PartName = 'admin' | 'auth' | 'consumer' | 'history' | 'live' | 'load' | 'producer' | 'query' | 'queue' | 'table';
export type LoadedParts = Partial<Record<PartName, object>>;

export interface Part<Code extends object> {
  readonly name: PartName;
  import(): Promise<Code>;
}

/** Resolves once the cluster has responded. */
type Ping = (bounds: CallBounds) => Promise<unknown>;

export class Parts {
  readonly #loaded: LoadedParts;
  readonly #ports: ClientPorts;
  readonly #ping: Ping | undefined;
  readonly #timeoutMs: number;
  /** Callers share an import, so that they continue in the order of their calls. */
  readonly #importing = new Map<PartName, Promise<void>>();

  constructor(ports: ClientPorts, timeoutMs: number, loaded?: LoadedParts, ping?: Ping) {
    this.#ports = ports;
    this.#ping = ping;
    this.#timeoutMs = timeoutMs;
    this.#loaded = { ...loaded };
  }

  loaded<Code extends object>(part: Part<Code>): Code | undefined {
    return this.#loaded[part.name] as Code | undefined;
  }

  /** Retries until the timeout. Throws NOT_AVAILABLE, TIMEOUT or CANCELLED. */
  async load<Code extends object>(part: Part<Code>, bounds: CallBounds): Promise<Code> {
    if (this.loaded(part) === undefined) {
      const { timeoutMs = this.#timeoutMs, signal } = bounds;
      const attempt = async (left: CallBounds): Promise<void> => {
        // Some browsers never repeat a failed import. An offline one may still reach a local server, so this asks.
        if (globalThis.navigator?.onLine === false || this.#ports.network?.isOffline) await this.#ping?.(left);
        await withDeadline(this.#import(part), `loading the client's ${part.name} code`, this.#ports.timers, left);
      };
      try {
        await withRetries(attempt, { timeoutMs, signal }, this.#ports);
      } catch (error) {
        throw withOutcome(toClientError(error), false);
      }
    }
    return this.loaded(part) as Code;
  }

  /**
   * Like `load`, for a feed or a worker, which waits for the network. A dead one shows only when a call fails.
   * `onMissing` receives each failure to load while the cluster responds, as after a deployment has replaced the file.
   */
  async loadWhenOnline<Code extends object>(
    part: Part<Code>,
    signal: AbortSignal,
    unavailableTimeoutMs?: number,
    onMissing?: (error: unknown) => void,
  ): Promise<Code> {
    const open = async (): Promise<Code> => {
      if (this.#ports.network?.hasOwnTimeout === false) await this.#ping?.({ signal });
      try {
        return await this.load(part, { signal });
      } catch (error) {
        if (onMissing !== undefined) {
          await this.#ping?.({ signal });
          onMissing(error);
        }
        throw error;
      }
    };
    return this.loaded(part) ?? (await keepOpening(this.#ports, unavailableTimeoutMs, signal, open));
  }

  /**
   * Runs a public call that a part implements, synchronously if the part is loaded. Otherwise the last argument's
   * `timeoutMs` and `signal` limit the wait, and the arguments are copied, because the caller may reuse them meanwhile.
   */
  call<Code extends object, const Args extends readonly unknown[], Result>(
    part: Part<Code>,
    args: Args,
    run: (code: Code, args: Args) => Promise<Result>,
  ): Promise<Result> {
    const code = this.loaded(part);
    if (code !== undefined) return run(code, args);
    const copies = copyOf(args, copiedDepth) as Args;
    const inContext = this.#ports.tracing?.bind?.(run) ?? run;
    return this.load(part, boundsIn(args.at(-1))).then((loaded) => inContext(loaded, copies));
  }

  #import<Code extends object>(part: Part<Code>): Promise<void> {
    const { name } = part;
    let importing = this.#importing.get(name);
    if (importing === undefined) {
      importing = part.import().then(
        (code) => {
          this.#loaded[name] = code;
        },
        (cause: unknown) => {
          this.#importing.delete(name);
          const advice = "check that the application's files can be downloaded, then try again or reload the page";
          const text = `cannot load the client's ${name} code (${describeThrown(cause)}): ${advice}`;
          throw new DomainError('NOT_AVAILABLE', text, { cause });
        },
      );
      importing.catch(() => undefined); // A call that is already cancelled does not wait for it.
      this.#importing.set(name, importing);
    }
    return importing;
  }
}

/** Invalid values are left for the part to refuse. */
function boundsIn(options: unknown): CallBounds {
  const { timeoutMs, signal }: CallBounds = Object(options);
  return {
    timeoutMs: is.number(0, Infinity).accepts(timeoutMs) ? Math.min(Number(timeoutMs), timerMsMax) : undefined,
    signal: is.signal.accepts(signal) ? signal : undefined,
  };
}

/** Reaches the deepest data that a call reads, as in `[[{ replicas: [1] }]]`, and ends a cycle. */
const copiedDepth = 4;

/** Copies lists and plain data without running getters. A codec may have state, so it keeps its identity. */
function copyOf(value: unknown, depth: number): unknown {
  if (depth === 0 || typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map((item) => copyOf(item, depth - 1));
  if (!isPlainObject(value) || 'encode' in value || 'decode' in value) return value;
  const properties = Object.getOwnPropertyDescriptors(value);
  for (const property of Object.values(properties)) {
    if ('value' in property) property.value = copyOf(property.value, depth - 1);
  }
  return Object.create(Object.getPrototypeOf(value), properties);
}
