/**
 * Writes the leave of a full client's tab whose caller has lost its token or its room. Such a tab writes its own heartbeats, and is
 * then no longer allowed to leave. A guard lasts as long as the heartbeat that started it, and must start only after that is stored.
 */
import type { Caller } from '@fleetmq/security';
import { isSubjectRevoked, revocationKeyOf } from '@fleetmq/security';
import { callerOf } from '@fleetmq/security/gate';
import {
  afterRunning,
  deferred,
  type Heartbeat,
  isDomainError,
  nextSlice,
  parseHeartbeat,
  pause,
  subjectHeader,
  ttlMaxMs,
  whenAborted,
} from '@fleetmq/shared';
import type { Publication } from '../../domain/messages/publish.ts';
import { graceMs } from '../../domain/watch/seat.ts';
import { type MessageContext, ownContext, within } from '../messages/calls.ts';
import { publish } from '../messages/publish.ts';
import type { GatewayNode } from '../node.ts';
import { admitEntry } from './presence.ts';
import { heartbeatMessage } from './rooms.ts';

interface Tab {
  readonly topic: string;
  readonly room: string;
  readonly subject: string;
  readonly heartbeat: Heartbeat;
}

interface Guard extends Tab {
  readonly caller: Caller;
  readonly values: MessageContext['values'];
  /** Aborts when the heartbeat has expired or is replaced. */
  readonly ending: AbortController;
}

/** A tab beyond these limits has no guard, so it stays until its heartbeat expires. */
const guardsMax = { total: 20_000, perUser: 256 };
const writeMs = 5_000;
const decoder = new TextDecoder();

export class TabGuards {
  readonly #node: GatewayNode;
  /** By user, and then by room and tab. */
  readonly #guards = new Map<string, Map<string, Guard>>();
  #count = 0;

  constructor(node: GatewayNode) {
    this.#node = node;
  }

  /** Takes a publication that the caller has stored. */
  renew(publication: Publication, { values }: MessageContext): void {
    const caller = callerOf({ values });
    const tab = caller && tabOf(publication, caller);
    if (caller === undefined || tab === undefined) return;
    const user = JSON.stringify([caller.principal, tab.subject]);
    const name = JSON.stringify([tab.topic, tab.room, tab.heartbeat.tab]);
    const previous = this.#guards.get(user)?.get(name);
    if (previous !== undefined && previous.heartbeat.sequence >= tab.heartbeat.sequence) return;
    previous?.ending.abort();

    const own = this.#guards.get(user) ?? new Map<string, Guard>();
    if (tab.heartbeat.ttlMs <= 0) return;
    if (this.#count >= guardsMax.total || own.size >= guardsMax.perUser) {
      const text = 'too many tabs of the full client are in rooms, so some stay listed for a while after a revocation';
      this.#node.limitLog.warn(text, { topic: tab.topic });
      return;
    }
    const guard = { ...tab, caller, values, ending: new AbortController() };
    own.set(name, guard);
    this.#guards.set(user, own);
    this.#count++;
    whenAborted(guard.ending.signal, () => {
      own.delete(name);
      if (own.size === 0) this.#guards.delete(user);
      this.#count--;
    });
    void this.#run(guard);
  }

  /** Never rejects. After a failure, the tab's next heartbeat starts another guard, or the tab expires. */
  async #run(guard: Guard): Promise<void> {
    const { ports, upstreams } = this.#node;
    const { ending, heartbeat } = guard;
    const expiry = afterRunning(ports, Math.min(Math.ceil(heartbeat.ttlMs), ttlMaxMs), () => ending.abort());
    const stopListening = whenAborted(upstreams.stopped, () => ending.abort());
    try {
      while (!ending.signal.aborted && (await this.#awaitChange(guard))) await nextSlice(ports.timers);
      // A client that gets a new token in this time replaces the guard, so others do not see it leave.
      await pause(ports.timers, graceMs, ending.signal);
      if (!ending.signal.aborted) await this.#leave(guard);
    } catch (error) {
      ports.logger.debug({ error, topic: guard.topic }, 'stopped guarding a tab in a room');
    } finally {
      expiry.cancel();
      stopListening();
      ending.abort();
    }
  }

  /** Returns false if the caller may no longer be in the room. Otherwise, it waits until that may have changed. */
  async #awaitChange(guard: Guard): Promise<boolean> {
    const { gate } = this.#node;
    const { caller, values, ending } = guard;
    const { promise: changed, resolve: onChange } = deferred<void>();
    const revocationKey = revocationKeyOf(caller);
    using held = new DisposableStack();
    held.defer(whenAborted(ending.signal, onChange));
    held.defer(gate.onChange(onChange));
    if (revocationKey !== undefined) held.defer(gate.onRevocation(revocationKey, onChange));
    if (this.#isRevoked(caller)) return false;
    try {
      const membership = await admitEntry(this.#node, { values, signal: ending.signal }, guard);
      if (membership !== undefined) held.defer(membership.watch(onChange));
    } catch (error) {
      if (isDomainError(error) && error.code === 'UNAUTHORIZED') return false;
      throw error;
    }
    await changed;
    return true;
  }

  /** A token that has merely expired does not count, because its client has probably renewed it. */
  #isRevoked(caller: Caller): boolean {
    const { ports, logins, upstreams } = this.#node;
    const hasExpired = caller.expiresAtMs <= ports.clock.wallMs();
    return hasExpired ? isSubjectRevoked(upstreams.image.security, caller) : !logins.isValid(caller);
  }

  /** The leave is numbered between two of the tab's own heartbeats, so it never hides a later one, which may use another gateway. */
  async #leave({ topic, room, subject, heartbeat, ending }: Guard): Promise<void> {
    const leave = { tab: heartbeat.tab, sequence: heartbeat.sequence + 0.5, ttlMs: 0, ageMs: 0 };
    const publication = { topic, messages: [heartbeatMessage(room, leave, subject)], idempotencyKey: '', clientId: '' };
    await publish({ ...this.#node.ports, ...this.#node }, publication, within(ownContext(ending.signal), writeMs));
  }
}

/** Returns undefined unless the publication has a heartbeat. The result shares no memory with the request. */
function tabOf({ topic, messages: [message] }: Publication, caller: Caller): Tab | undefined {
  const named = message?.headers.findLast(({ key }) => key === subjectHeader)?.value;
  const subject = caller.endUser?.subject ?? decoder.decode(named);
  const room = decoder.decode(message?.key);
  const heartbeat = parseHeartbeat(decoder.decode(message?.value));
  if (heartbeat === undefined || !isName(subject) || !isName(room)) return undefined;
  const { tab, sequence, ttlMs, ageMs } = heartbeat;
  return { topic, room, subject, heartbeat: { tab, sequence, ttlMs, ageMs } };
}

function isName(text: string): boolean {
  return text.length > 0 && text.length <= 1_024;
}
