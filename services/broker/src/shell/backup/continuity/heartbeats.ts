/**
 * Writes this cluster's heartbeats, and finds those of its copies (see `domain/backup/heartbeats.ts`). The heartbeat of
 * another copy never expires, because a cluster that is stopped for months still needs its objects.
 */
import { HeartbeatNoteSchema } from '@fleetmq/gen/broker/archive';
import { type Clock, type Logger, type Random, randomId } from '@fleetmq/shared';
import { formatHeartbeat, type Heartbeat, isNoted, parseHeartbeat } from '../../../domain/backup/heartbeats.ts';
import type { Archive } from '../../store/archive.ts';
import { ignoreDomainError } from '../../store/best-effort.ts';
import type { BrokerFiles } from '../broker-files.ts';

export interface HeartbeatsOptions {
  readonly localId: number;
  readonly archive: () => Archive;
  readonly files: BrokerFiles;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly signal: AbortSignal;
}

/** The heartbeats of this cluster and of its copies. Both lists are ordered newest first. */
interface Listing {
  readonly own: readonly Heartbeat[];
  readonly foreign: readonly Heartbeat[];
}

/**
 * The number of runs that a broker's note (its file of written heartbeats) keeps. A run is the heartbeats of one
 * process. Old runs are kept because a late write or a copy of the store can bring their heartbeats back.
 */
const runsMax = 1_000;

export class Heartbeats {
  readonly #options: HeartbeatsOptions;
  #runId: string | undefined;

  constructor(options: HeartbeatsOptions) {
    this.#options = options;
  }

  /**
   * Lists the heartbeats. It reads the brokers' notes only after the listing, so that none of this cluster's listed
   * heartbeats can be missing from them.
   */
  async list(): Promise<Listing> {
    const { archive, signal } = this.#options;
    const all = await archive().list('heartbeats', parseHeartbeat, signal);
    const own: Heartbeat[] = [];
    const foreign: Heartbeat[] = [];
    for (const [brokerId, heartbeats] of Map.groupBy(all, (each) => each.brokerId)) {
      const runs = await this.#runsOf(brokerId);
      for (const each of heartbeats) (isNoted(each, runs) ? own : foreign).push(each);
    }
    for (const each of [own, foreign]) each.sort((a, b) => b.timeMs - a.timeMs);
    return { own, foreign };
  }

  /**
   * Writes a heartbeat, and deletes this cluster's old ones. The caller must wait for one call before it makes the
   * next.
   */
  async renew({ own, foreign }: Listing, periodMs: number): Promise<void> {
    const { localId, files, clock, random, logger } = this.#options;
    // A VM that was cloned with its memory has the same run ID as its original, so a foreign heartbeat with this ID
    // starts a new run.
    if (this.#runId === undefined || foreign.some(({ runId }) => runId === this.#runId))
      this.#runId = randomId(random, 8);
    const runId = this.#runId;
    const runs = await this.#runsOf(localId);
    const timeMs = Math.max(Math.floor(clock.wallMs()), (runs.get(runId) ?? 0) + 1);
    for (const old of runs.set(runId, timeMs).keys()) {
      if (runs.size <= runsMax || old === runId || own.some((each) => each.runId === old)) continue;
      logger.debug({ runId: old, runsMax }, "forgetting the oldest run of the backup's heartbeats");
      runs.delete(old);
    }
    const timesMs = Object.fromEntries(Array.from(runs, ([id, ms]) => [id, BigInt(ms)]));
    await files.write(HeartbeatNoteSchema, `heartbeats-${localId}`, { timesMs });
    await this.#put({ brokerId: localId, runId, timeMs, periodMs });
    // The previous heartbeat is kept, because a listing that is not atomic could otherwise miss both it and the new
    // one.
    await this.delete(own.slice(1)).catch(ignoreDomainError);
  }

  /**
   * Writes a heartbeat that is in no broker's note, so that every copy of the cluster attributes it to another copy.
   */
  writeForeign(): Promise<void> {
    const { localId, clock, random } = this.#options;
    return this.#put({
      brokerId: localId,
      runId: randomId(random, 8),
      timeMs: Math.floor(clock.wallMs()),
      periodMs: 0,
    });
  }

  async delete(heartbeats: readonly Heartbeat[]): Promise<void> {
    const { archive, signal } = this.#options;
    const keys = heartbeats.map((each) => this.#keyOf(each));
    if (keys.length > 0) await archive().store.delete(keys, signal);
  }

  #put(heartbeat: Heartbeat): Promise<void> {
    const { archive, signal } = this.#options;
    return archive().store.put(this.#keyOf(heartbeat), [new TextEncoder().encode('heartbeat')], signal);
  }

  #keyOf(heartbeat: Heartbeat): string {
    return this.#options.archive().keyOf('heartbeats', formatHeartbeat(heartbeat));
  }

  /** Returns the runs of one broker, oldest first, merged from the notes of all brokers in service. */
  async #runsOf(brokerId: number): Promise<Map<string, number>> {
    const notes = await this.#options.files.readAll(HeartbeatNoteSchema, `heartbeats-${brokerId}`);
    const runs = notes.flatMap(({ timesMs }) => Object.entries(timesMs));
    return new Map(runs.map(([runId, ms]) => [runId, Number(ms)] as const).sort((a, b) => a[1] - b[1]));
  }
}
