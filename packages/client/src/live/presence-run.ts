/** Keeps the full client's presence up to date: one loop follows the room's heartbeats, and another writes this tab's. Neither's failure ends the other. */
import { MetadataService } from '@fleetmq/gen/client/metadata';
import { MessageService } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { erases } from '@fleetmq/record';
import type { HistoryCursor } from '@fleetmq/shared';
import {
  DomainError,
  type Heartbeat,
  pause,
  presenceHeartbeatMs,
  Roster,
  randomId,
  subjectHeader,
  type Timer,
  ttlMaxMs,
  whenAborted,
} from '@fleetmq/shared';
import { ConsumedRecord } from '../consumer/record.ts';
import type { CallBounds } from '../options/call-bounds.ts';
import { checkBody, toClientError } from '../rpc/errors.ts';
import type { Metadata } from '../rpc/metadata.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import { codec } from '../values/serde.ts';
import type { RecordReader } from './consumer-source.ts';
import { Heartbeats } from './heartbeats.ts';
import { checkOwnState, checkTarget } from './presence-checks.ts';
import type { OwnState, PresenceSnapshot, PresenceTarget } from './presence-types.ts';
import type { Run } from './run.ts';
import { isPermanent, repeatSessions } from './sessions.ts';

interface PageGlobals extends Partial<EventTarget> {
  readonly document?: { readonly hidden: boolean };
}

interface ClientRun<State> extends Run<PresenceSnapshot<State>> {
  readonly client: RecordReader;
  readonly metadata: Metadata;
  /** See `Session.recoveries`. */
  readonly recoveries: Set<() => void>;
}

/** History is read in growing pages, until one reaches back far enough. Anyone who is missed appears with the next heartbeat. */
const pageLimits = [50, 750, 5_000];
const writeMs = 10_000;
const leaveMs = 2_000;
/** If the wall clock and the monotonic one differ by this much, the device has slept or its clock was set. */
const jumpMs = 5_000;

export class PresenceRun<State> {
  wake: () => void = () => undefined;
  readonly #target: PresenceTarget;
  readonly #own: () => OwnState | undefined;
  readonly #run: ClientRun<State>;
  readonly #ports: ClientPorts;
  readonly #heartbeats: Heartbeats;
  #writeError: DomainError | undefined;
  /** The latest state that has failed its check, and so is not tried again. */
  #invalid: OwnState | undefined;
  /** Publishes the roster. Undefined while no session has one. */
  #refresh: (() => void) | undefined;

  constructor(target: PresenceTarget, own: () => OwnState | undefined, run: ClientRun<State>) {
    checkTarget(target);
    this.#target = target;
    this.#own = own;
    this.#run = run;
    this.#ports = run.ports;
    this.#heartbeats = new Heartbeats(randomId(this.#ports.random).slice(0, 12));
  }

  async follow(): Promise<void> {
    const ended = new AbortController();
    const writing = this.#keepWriting(ended.signal);
    try {
      await repeatSessions(this.#run, (signal) => this.#session(signal));
    } catch (thrown) {
      this.#run.publish({ status: 'error', error: toClientError(thrown), members: [] });
    }
    ended.abort();
    await this.#leave();
    await writing;
  }

  /** Ends when the device has slept or the tab was frozen, because the feed is then far behind, and the server's time may be unknown. */
  async #session(signal: AbortSignal): Promise<void> {
    const { clock, timers } = this.#ports;
    const { topic, room } = this.#target;
    const offsetMs = (await this.#readServerTime(signal)) - clock.monotonicMs();
    const skewMs = clock.wallMs() - clock.monotonicMs();
    const roster = new Roster<State>();
    const from = await this.#load(roster, clock.monotonicMs() + offsetMs - ttlMaxMs, signal);
    let timer: Timer | undefined;
    let refreshedAtMs = clock.monotonicMs() + offsetMs;
    const refresh = (): void => {
      const nowMs = clock.monotonicMs() + offsetMs;
      const hasJumped = Math.abs(clock.wallMs() - clock.monotonicMs() - skewMs) >= jumpMs;
      if (hasJumped || nowMs - refreshedAtMs > ttlMaxMs) return void feed.close();
      refreshedAtMs = nowMs;
      const { members, untilMs } = roster.at(nowMs);
      timer?.cancel();
      timer = timers.after(Math.min(untilMs - nowMs, presenceHeartbeatMs), refresh);
      this.#publish(members);
    };
    const feed = this.#run.client.consumer({
      topic,
      onlyKeys: [room],
      from,
      signal,
      unavailableTimeoutMs: Number.POSITIVE_INFINITY,
      outOfRange: 'earliest',
      onErase(erasure) {
        roster.remove(({ partition, offset }) => partition === erasure.partition && erases(erasure, offset));
        refresh();
      },
    });
    try {
      this.#refresh = refresh;
      refresh();
      for await (const batches of feed.polls()) {
        for (const { records } of batches) addAll(roster, records);
        refresh();
      }
    } finally {
      this.#refresh = undefined;
      timer?.cancel();
    }
    this.#heartbeats.retry(clock.monotonicMs());
    this.wake();
  }

  async #readServerTime(signal: AbortSignal): Promise<number> {
    const { topic } = this.#target;
    const { gatewayTimeMs } = await this.#run.metadata.call({ signal }, async (channel, call) =>
      checkBody(await channel.unary(MetadataService.method.getTopicMetadata, { topics: [topic] }, call), topic),
    );
    return Number(gatewayTimeMs);
  }

  async #load(roster: Roster<State>, sinceMs: number, signal: AbortSignal): Promise<HistoryCursor> {
    const { topic, room } = this.#target;
    let newer: HistoryCursor | undefined;
    let before: HistoryCursor | undefined;
    for (const limit of pageLimits) {
      const page = await this.#run.client.history({ topic, onlyKeys: [room], limit, before, signal });
      addAll(roster, page.records);
      newer ??= page.newer;
      before = page.older;
      if (before === undefined || page.records.some((record) => ConsumedRecord.appendTimeOf(record) < sinceMs)) break;
    }
    return newer as HistoryCursor;
  }

  #publish(members: PresenceSnapshot<State>['members']): void {
    const shown = this.#run.snapshot();
    const error = this.#writeError;
    const status = error === undefined ? 'ready' : 'error';
    const isSame =
      status === shown.status && error === shown.error && JSON.stringify(members) === JSON.stringify(shown.members);
    if (!isSame) this.#run.publish({ status, error, members });
  }

  async #keepWriting(signal: AbortSignal): Promise<void> {
    const { clock, timers } = this.#ports;
    this.#watchPage(signal);
    this.#watchToken(signal);
    while (!signal.aborted) {
      const own = this.#own() === this.#invalid ? undefined : this.#own();
      const waitMs = own === undefined ? ttlMaxMs : this.#heartbeats.dueAtMs(own) - clock.monotonicMs();
      if (own !== undefined && waitMs <= 0) await this.#write(own, signal);
      else
        await pause(timers, waitMs, signal, (wake) => {
          this.wake = wake;
          return () => undefined;
        });
    }
  }

  #watchPage(signal: AbortSignal): void {
    const page = globalThis as PageGlobals;
    const onVisibility = (): void => {
      this.#heartbeats.hiddenAtMs = page.document?.hidden ? this.#ports.clock.monotonicMs() : undefined;
      this.wake();
    };
    onVisibility();
    page.addEventListener?.('visibilitychange', onVisibility, { signal });
    page.addEventListener?.('pagehide', () => this.#leave(), { signal });
  }

  /** After a revocation, the gateway makes this tab leave unless it gets a heartbeat with a new token. */
  #watchToken(signal: AbortSignal): void {
    const { recoveries } = this.#run;
    const onRecovery = (): void => {
      this.#heartbeats.repeat();
      this.wake();
    };
    recoveries.add(onRecovery);
    whenAborted(signal, () => recoveries.delete(onRecovery));
  }

  async #write(own: OwnState, signal: AbortSignal): Promise<void> {
    const { clock } = this.#ports;
    const { metadata } = this.#run;
    try {
      this.#check(own);
      const heartbeat = this.#heartbeats.next(own, clock.monotonicMs());
      await metadata.topic(this.#target.topic, { signal });
      if (!metadata.isEndUser && !this.#target.options.subject)
        throw new DomainError('INVALID_REQUEST', "presence needs an end user's token, or the option subject");
      await this.#send(heartbeat, { timeoutMs: writeMs, signal });
      this.#writeError = undefined;
    } catch (thrown) {
      if (isPermanent(thrown)) this.#writeError = toClientError(thrown);
      else this.#heartbeats.retry(clock.monotonicMs());
    }
    this.#refresh?.();
  }

  #check(own: OwnState): void {
    try {
      checkOwnState(own);
    } catch (error) {
      this.#invalid = own;
      // Only a write ends the error, even if the next state is the one that the room has.
      this.#heartbeats.repeat();
      throw error;
    }
  }

  /** If this write is refused, the gateway writes the leave. After any other failure, the tab's last heartbeat expires. */
  async #leave(): Promise<void> {
    if (!this.#heartbeats.hasEntered) return;
    const heartbeat = this.#heartbeats.leave(this.#ports.clock.monotonicMs());
    await this.#send(heartbeat, { timeoutMs: leaveMs }).catch(() => undefined);
  }

  /**
   * A producer would hold a leave back until the write before it has finished, which a closing tab cannot wait for. Heartbeats need
   * neither its order nor its protection from duplicates, because they are numbered.
   */
  async #send(heartbeat: Heartbeat, bounds: CallBounds): Promise<void> {
    const { topic, room, options } = this.#target;
    const { metadata } = this.#run;
    const headers = options.subject && !metadata.isEndUser ? { [subjectHeader]: options.subject } : {};
    const messages = [{ key: room, text: JSON.stringify(heartbeat), headers }];
    await metadata.call(bounds, (channel, call) =>
      channel.unary(MessageService.method.publish, { topic, messages, presenceHeartbeat: true }, call),
    );
  }
}

function addAll(roster: Roster<unknown>, records: readonly ConsumedRecord<string, Uint8Array>[]): void {
  for (const record of records) {
    const { subject, valueBytes, partition, offset } = record;
    if (subject === undefined || valueBytes === undefined) continue;
    roster.add({
      subject,
      text: codec.string.decode(valueBytes),
      partition,
      offset,
      timeMs: ConsumedRecord.appendTimeOf(record),
    });
  }
}
