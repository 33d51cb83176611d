/**
 * Finds out what the path to a gateway does to streams: whether it serves OpenFeeds, and whether a proxy holds responses back
 * until they are complete or fill a buffer.
 *
 * Silence proves nothing, because the feed may be idle or the network slow. So a stream that does not begin with a small piece
 * causes a probe: a call whose only message comes well before its end. If the two arrive together, something held the first back.
 */
import { FeedService } from '@fleetmq/gen/client/feeds';
import type { DomainError, Timer } from '@fleetmq/shared';
import { type Channel, encodeRequest } from './channel.ts';
import { toClientError } from './errors.ts';
import type { ClientPorts } from './ports.ts';

const { openFeeds } = FeedService.method;
const doubtAfterMs = 1000;
/** No proxy's buffer is this small. */
const smallBytes = 512;
const probeMs = 1500;
const probeTimeoutMs = 15_000;
/** A device can move to another network, so a later stream checks again. */
const trustMs = { streaming: 30_000, buffered: 120_000 };

export class StreamPath {
  readonly address: string;
  isBuffered = false;
  /** False for a gateway of release 0.5.0 or earlier, or behind a proxy that allows only the paths of such a gateway. */
  servesFeeds = true;
  readonly #channel: Channel;
  readonly #ports: Pick<ClientPorts, 'clock' | 'timers'>;
  readonly #onChange: () => void;
  #trustedUntilMs = Number.NEGATIVE_INFINITY;
  #latest: { readonly token: string | undefined; readonly signal: AbortSignal; firstBytes?: number } | undefined;
  #timer: Timer | undefined;
  #probing: AbortController | undefined;

  /** `channel` must not make streams wait for their turn. `onChange` is called when `isBuffered` has changed. */
  constructor(channel: Channel, ports: Pick<ClientPorts, 'clock' | 'timers'>, onChange: () => void) {
    this.address = channel.address;
    this.#channel = channel;
    this.#ports = ports;
    this.#onChange = onChange;
  }

  /** Notes a new stream, which ends when `signal` aborts. Returns a function to call with the size of each piece of it. */
  watch(token: string | undefined, signal: AbortSignal): (bytes: number) => void {
    const { clock, timers } = this.#ports;
    const stream: { token: string | undefined; signal: AbortSignal; firstBytes?: number } = { token, signal };
    this.#latest = stream;
    if (this.#probing === undefined && clock.monotonicMs() >= this.#trustedUntilMs)
      this.#timer ??= timers.after(doubtAfterMs, () => void this.#check());
    return (bytes) => {
      stream.firstBytes ??= bytes;
    };
  }

  /** Takes the error of an OpenFeeds call, and returns whether it means that the call is not served. */
  noteRefusal({ code }: DomainError): boolean {
    // The call itself needs no permission, so a denial comes from a proxy.
    if (code === 'UNIMPLEMENTED' || code === 'UNAUTHORIZED') this.servesFeeds = false;
    return !this.servesFeeds;
  }

  close(): void {
    this.#timer?.cancel();
    this.#probing?.abort();
  }

  async #check(): Promise<void> {
    this.#timer = undefined;
    if (this.#latest === undefined || this.#latest.signal.aborted || !this.servesFeeds) return;
    const { token, firstBytes = smallBytes } = this.#latest;
    const isBuffered = firstBytes < smallBytes && !this.isBuffered ? false : await this.#probe(token);
    if (isBuffered === undefined) return;
    this.#trustedUntilMs = this.#ports.clock.monotonicMs() + (isBuffered ? trustMs.buffered : trustMs.streaming);
    if (isBuffered === this.isBuffered) return;
    this.isBuffered = isBuffered;
    this.#onChange();
  }

  /** Resolves with whether the response was held back, or with undefined if the call failed. */
  async #probe(token: string | undefined): Promise<boolean | undefined> {
    const { clock, timers } = this.#ports;
    const probing = new AbortController();
    const timeout = timers.after(probeTimeoutMs, () => probing.abort());
    const request = encodeRequest(openFeeds.input, { maxWaitMs: probeMs });
    const sentAtMs = clock.monotonicMs();
    let firstAtMs = sentAtMs;
    this.#probing = probing;
    try {
      for await (const _ of this.#channel.rawServerStream(openFeeds, request, { token, signal: probing.signal })) {
        firstAtMs = clock.monotonicMs();
        if (firstAtMs - sentAtMs < probeMs / 2) return false;
      }
      return clock.monotonicMs() - firstAtMs < probeMs / 3;
    } catch (thrown) {
      this.noteRefusal(toClientError(thrown));
      return undefined;
    } finally {
      timeout.cancel();
      this.#probing = undefined;
    }
  }
}
