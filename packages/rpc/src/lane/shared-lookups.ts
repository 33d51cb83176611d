/**
 * Resolves host names for sockets. A lookup occupies one of libuv's few threads until the resolver gives up, and cannot be canceled, so the
 * retries to one dead server would keep every other name waiting. All callers therefore share one lookup per name, and use the last
 * result if that lookup is slow or the resolver is unavailable. A name that the resolver denies still fails.
 */
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';

type Resolve = (host: string, options: LookupOptions) => Promise<LookupAddress[]>;

/** This is well within the shortest connect timeout, which is the controllers' second. */
const slowMs = 250;
const rememberedMax = 1_000;

const resolveAll: Resolve = (host, options) =>
  new Promise((resolve, reject) =>
    dns.lookup(host, { ...options, all: true }, (error, addresses) => (error ? reject(error) : resolve(addresses))),
  );

export class SharedLookups {
  readonly #resolve: Resolve;
  readonly #inFlight = new Map<string, Promise<LookupAddress[]>>();
  /** The most recent result is last. */
  readonly #remembered = new Map<string, LookupAddress[]>();

  constructor(resolve: Resolve = resolveAll) {
    this.#resolve = resolve;
  }

  /** The `lookup` option of a socket. */
  readonly lookup: LookupFunction = (host, options, callback) => {
    this.addressesOf(host, options).then(
      (addresses) => {
        const [{ address, family }] = addresses as [LookupAddress];
        if (options.all) callback(null, addresses);
        else callback(null, address, family);
      },
      (error: NodeJS.ErrnoException) => callback(error, []),
    );
  };

  async addressesOf(host: string, options: LookupOptions = {}): Promise<LookupAddress[]> {
    const key = `${host} ${options.family} ${options.hints}`;
    const last = this.#remembered.get(key);
    const current = this.#inFlight.get(key) ?? this.#start(key, host, options);
    if (last === undefined) return await current;
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<LookupAddress[]>((resolve) => {
      timer = setTimeout(resolve, slowMs, last);
    });
    try {
      return await Promise.race([current, late]);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'EAI_AGAIN') return last;
      throw error;
    } finally {
      clearTimeout(timer);
    }
  }

  #start(key: string, host: string, options: LookupOptions): Promise<LookupAddress[]> {
    const started = this.#resolve(host, options)
      .then((addresses) => this.#remember(key, addresses))
      .finally(() => this.#inFlight.delete(key));
    this.#inFlight.set(key, started);
    return started;
  }

  #remember(key: string, addresses: LookupAddress[]): LookupAddress[] {
    this.#remembered.delete(key);
    this.#remembered.set(key, addresses);
    const [oldest = ''] = this.#remembered.keys();
    if (this.#remembered.size > rememberedMax) this.#remembered.delete(oldest);
    return addresses;
  }
}
