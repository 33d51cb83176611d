/** Calls the key indexes of a topic's leaders, on the gateway's own behalf. Callers must have authorized whoever gets the records. */
import { KeyIndexService } from '@fleetmq/gen/broker/keys';
import { ordinaryBytesMax } from '@fleetmq/record';
import { DomainError, Semaphore } from '@fleetmq/shared';
import { collectIfScarce } from '@fleetmq/shared/node';
import type { Leader } from '../../domain/locate.ts';
import { configOf } from '../../domain/topic-config.ts';
import { encodeLookup, type Found, type Lookup, type LookupRange, readLookupResults } from '../../wire/key-lookup.ts';
import { type AttemptOptions, callLeaders, type PartOutcome } from '../routing/leader-calls.ts';
import { leaderEntriesMax, type Upstreams } from '../routing/upstreams.ts';

/** Undefined if the leader's response had no capacity for this range, which must be requested again. */
export type LookupResult = Found | DomainError | undefined;

interface Part extends LookupRange {
  readonly topic: string;
  result: LookupResult;
}

/** The lookups for one topic's subscribers that are behind. */
interface CatchUps {
  /** The largest response, which decays with each smaller one. */
  recentBytes: number;
}

/** Each response is copied several times on its way to a subscriber, so few large ones are read at once. */
const largeCatchUps = { bytesMin: 384 * 1024, decay: 0.95, callsMax: 4 };
const timeoutMs = 10_000;
const noContent = new Uint8Array(0);

export class KeyLookups {
  /** The bytes of all responses. */
  loadedBytes = 0;
  readonly #upstreams: Upstreams;
  readonly #callsMax: number;
  readonly #permits = new Map<number, Semaphore>();
  /** By topic. They have turns of their own, so that a crowd of subscribers does not delay `History`. */
  readonly #catchUps = new WeakMap<object, CatchUps>();
  readonly #largeCatchUps = new Semaphore(largeCatchUps.callsMax);

  /** `callsMax` applies to each broker. Further calls wait, and topics take turns. */
  constructor(upstreams: Upstreams, callsMax: number) {
    this.#upstreams = upstreams;
    this.#callsMax = callsMax;
  }

  /** Returns a result for each range. */
  lookUp(lookup: Lookup, ranges: readonly LookupRange[], signal: AbortSignal): Promise<LookupResult[]> {
    const { image } = this.#upstreams;
    const topic = image.topicByName(lookup.topic);
    const recordBytesMax = topic === undefined ? 0 : configOf(topic, image.cluster).maxMessageBytes;
    if (recordBytesMax <= ordinaryBytesMax) return this.#lookUp(lookup, ranges, signal);
    return this.#withMemory(recordBytesMax, signal, () => this.#lookUp(lookup, ranges, signal));
  }

  /** A lookup that may find a large record waits here, where that does not count against the leader's timeout. */
  async #withMemory<Result>(bytes: number, signal: AbortSignal, work: () => Promise<Result>): Promise<Result> {
    const claim = this.#upstreams.batchBudget.claim({});
    await claim.wait(bytes, signal);
    try {
      return await work();
    } finally {
      claim.release();
    }
  }

  async #lookUp(lookup: Lookup, ranges: readonly LookupRange[], signal: AbortSignal): Promise<LookupResult[]> {
    const parts = ranges.map((range): Part => ({ ...range, topic: lookup.topic, result: undefined }));
    await callLeaders(this.#upstreams, {
      parts,
      topicId: lookup.topicId,
      denial: () => undefined,
      isWrite: false,
      isSafe: () => true,
      send: (leader, led, options) => this.#send(leader, lookup, led, options),
      refuse(part, error) {
        part.result = error;
        return noContent;
      },
      retryMs: timeoutMs / 2,
      attemptMs: timeoutMs,
      signal,
    });
    return parts.map(({ result }) => result);
  }

  async #send(leader: Leader, lookup: Lookup, parts: readonly Part[], options: AttemptOptions): Promise<PartOutcome[]> {
    const upstreams = this.#upstreams;
    const permits = this.#permits.getOrInsertComputed(leader.brokerId, () => new Semaphore(this.#callsMax));
    const request = encodeLookup(lookup, parts.slice(0, leaderEntriesMax));
    const call = (): Promise<Uint8Array> =>
      upstreams.transportTo(leader).rawUnary(KeyIndexService.method.lookUpKeys, request, options);
    const topic = upstreams.image.topicByName(lookup.topic) ?? this;
    const catchUps = lookup.isCatchUp
      ? this.#catchUps.getOrInsertComputed(topic, () => ({ recentBytes: 0 }))
      : undefined;
    const response = await permits.run(
      catchUps ? () => this.#catchUp(catchUps, call) : call,
      catchUps ?? topic,
      options.signal,
    );
    this.loadedBytes += response.length;
    const results = readLookupResults(response);
    for (const [index, part] of parts.entries()) part.result = results[index];
    return parts.map(({ result }) => outcomeOf(result));
  }

  async #catchUp(catchUps: CatchUps, call: () => Promise<Uint8Array>): Promise<Uint8Array> {
    const isLarge = catchUps.recentBytes >= largeCatchUps.bytesMin;
    const response = await (isLarge ? this.#largeCatchUps.run(call, catchUps) : call());
    catchUps.recentBytes = Math.max(response.length, largeCatchUps.decay * catchUps.recentBytes);
    if (isLarge) collectIfScarce();
    return response;
  }
}

/** An unreadable batch is a final result, whatever its code. */
function outcomeOf(result: LookupResult): PartOutcome {
  const mayRetry = result instanceof DomainError && !('resumeOffset' in result);
  return mayRetry
    ? { code: result.code, message: result.message, content: noContent }
    : { code: 'OK', message: '', content: noContent };
}
