/**
 * Finds out what the path to a gateway does to streams: whether it serves OpenFeeds, and whether a proxy holds responses back
 * until they are complete or fill a buffer.
 *
 * Silence proves nothing, because the feed may be idle or the network slow. So a stream that does not begin with a small piece
 * causes a probe: a call whose only message comes well before its end. If the two arrive together, something held the first back.
 *
 * A proxy's 403 or 404 proves nothing either, because it may have lost its gateway. It blocks OpenFeeds only if it keeps refusing
 * that call while the gateway responds to another.
 */
import { FeedService } from '@fleetmq/gen/client/feeds';
import { MetadataService } from '@fleetmq/gen/client/metadata';
import type { DomainError, Timer } from '@fleetmq/shared';
import { ForeignError } from '@fleetmq/shared/internal';
import { type Channel, encodeRequest, type ServerStreamCall, type UnaryCall } from './channel.ts';
import { toClientError } from './errors.ts';
import type { ClientPorts } from './ports.ts';

const { openFeeds } = FeedService.method;
const doubtAfterMs = 1000;
/** No proxy's buffer is this small. */
const smallBytes = 512;
const probeMs = 1500;
const probeTimeoutMs = 15_000;
/** A device can move to another network, so a later stream checks again. */
const trustMs = { streaming: 30_000, buffered: 120_000, blocked: 120_000 };

export class StreamPath {
  readonly address: string;
  isBuffered = false;
  readonly #channel: Channel;
  readonly #ports: Pick<ClientPorts, 'clock' | 'timers'>;
  readonly #onChange: () => void;
  readonly #closing = new AbortController();
  #unservedUntilMs = Number.NEGATIVE_INFINITY;
  #blockCheck: Promise<void> | undefined;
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

  /** False for a gateway of release 0.5.0 or earlier, or behind a proxy that blocks OpenFeeds. */
  get servesFeeds(): boolean {
    return this.#ports.clock.monotonicMs() >= this.#unservedUntilMs;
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

  /** Takes the error of an OpenFeeds call, and resolves with whether the call is not served. Never rejects. */
  async noteRefusal(error: DomainError, token: string | undefined): Promise<boolean> {
    if (mayBeBlock(error)) {
      this.#blockCheck ??= this.#checkBlock(token);
      await this.#blockCheck;
    } else if (error.code === 'UNIMPLEMENTED') {
      this.#unservedUntilMs = Number.POSITIVE_INFINITY;
    }
    return !this.servesFeeds;
  }

  close(): void {
    this.#timer?.cancel();
    this.#probing?.abort();
    this.#closing.abort();
  }

  /**
   * The gateway must respond both before and after the refusals, or an outage may just have ended or begun. Two refusals in a row
   * rule out a load balancer that alternates between a working proxy and a broken one.
   */
  async #checkBlock(token: string | undefined): Promise<void> {
    const call = { token, signal: this.#closing.signal, timeoutMs: probeTimeoutMs };
    const isBlocked =
      (await this.#reachesGateway(call)) &&
      (await this.#refusesFeeds(call)) &&
      (await this.#refusesFeeds(call)) &&
      (await this.#reachesGateway(call));
    if (isBlocked) this.#unservedUntilMs = this.#ports.clock.monotonicMs() + trustMs.blocked;
    this.#blockCheck = undefined;
  }

  /** Makes the call that `connect` makes, which a proxy has to allow. */
  #reachesGateway(call: UnaryCall): Promise<boolean> {
    return this.#channel.unary(MetadataService.method.getClusterMetadata, {}, call).then(
      () => true,
      () => false,
    );
  }

  /** The fetch channel applies the call's timeout to a stream too. */
  async #refusesFeeds(call: ServerStreamCall): Promise<boolean> {
    const request = encodeRequest(openFeeds.input, { maxWaitMs: 1 });
    try {
      for await (const _ of this.#channel.rawServerStream(openFeeds, request, call)) break;
      return false;
    } catch (thrown) {
      return mayBeBlock(thrown);
    }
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
      await this.noteRefusal(toClientError(thrown), token);
      return undefined;
    } finally {
      timeout.cancel();
      this.#probing = undefined;
    }
  }
}

function mayBeBlock(error: unknown): boolean {
  return error instanceof ForeignError && (error.code === 'UNIMPLEMENTED' || error.code === 'UNAUTHORIZED');
}
