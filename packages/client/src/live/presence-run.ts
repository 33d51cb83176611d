/**
 * Keeps a presence up to date. The gateway lists the room and keeps this tab in it while its feed is open, so the client writes
 * only changes of its state. A failure to enter or to write does not end the listing.
 */
import type { Tab } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import { DomainError, pause, randomId, stateLengthMax } from '@fleetmq/shared';
import { checkArgument, invalid, nameRule } from '../options/call-bounds.ts';
import { checkOptionsTersely, is, timerMsMax } from '../options/check-options.ts';
import { toDomainError } from '../rpc/errors.ts';
import { withSignal } from '../rpc/signals.ts';
import type { Wire } from '../watch/link.ts';
import type { Feeds, Update } from '../watch/watch.ts';
import type { OwnState, PresenceMember, PresenceSnapshot, PresenceTarget } from './presence-types.ts';
import type { Run } from './run.ts';
import { isPermanent, repeatSessions } from './sessions.ts';

/** Changes that come faster than this share a write. */
const gapMs = 250;
/** After a refusal to enter, only a `set` this much later tries again, because each try replaces the feed. */
const refusalMs = 5_000;

export class PresenceRun<State> {
  readonly #target: PresenceTarget;
  readonly #own: () => OwnState | undefined;
  readonly #run: Run<PresenceSnapshot<State>>;
  readonly #feeds: Feeds;
  readonly #tab: string;
  /** Undefined until the room has been listed. */
  #members: Map<string, PresenceMember<State>> | undefined;
  #feed: AbortController | undefined;
  /** What the current feed does for this tab. It has `entered` once the gateway has responded. */
  #role: 'watching' | 'entering' | 'entered' = 'watching';
  /** The state that the room has for this tab, if that is certain. */
  #written: OwnState | undefined;
  #hasSentState = false;
  #refusedAtMs = -Infinity;
  #ownError: DomainError | undefined;
  #wakeWriter: (() => void) | undefined;

  constructor(
    target: PresenceTarget,
    own: () => OwnState | undefined,
    run: Run<PresenceSnapshot<State>>,
    feeds: Feeds,
  ) {
    checkArgument('topic', target.topic, nameRule);
    checkArgument('room', target.room, nameRule);
    const { subject } = checkOptionsTersely('presence()', target.options, { subject: is.string }, invalid);
    if (subject) checkArgument('subject', subject, nameRule);
    this.#target = target;
    this.#own = own;
    this.#run = run;
    this.#feeds = feeds;
    this.#tab = randomId(run.ports.random, 6);
  }

  wake(): void {
    if (this.#role === 'watching' && this.#wantsToEnter) this.#feed?.abort();
    this.#wakeWriter?.();
  }

  async follow(): Promise<void> {
    try {
      await repeatSessions(this.#run, (signal) => Promise.all([this.#keepListing(signal), this.#keepWriting(signal)]));
    } catch (thrown) {
      this.#run.publish({ status: 'error', error: toDomainError(thrown), members: [] });
    }
  }

  get #wantsToEnter(): boolean {
    const own = this.#own();
    return own !== undefined && own.atMs > this.#refusedAtMs + refusalMs;
  }

  async #keepListing(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const feed = new AbortController();
      this.#feed = feed;
      this.#role = 'watching';
      try {
        await withSignal([signal, feed.signal], (inner) => this.#list(inner));
      } catch (thrown) {
        if (feed.signal.aborted) continue;
        if (this.#role === 'watching' || !isPermanent(thrown)) throw thrown;
        this.#refuse(thrown);
      }
    }
  }

  async #list(signal: AbortSignal): Promise<void> {
    const { topic, room: name } = this.#target;
    for await (const update of this.#feeds.follow(() => ({ topic, room: { name, enter: this.#entry() } }), signal)) {
      if (this.#role === 'entering') this.#role = 'entered';
      this.#apply(update);
      this.#wakeWriter?.();
    }
  }

  /** Returns the tab for a feed that is being sent, if it is to enter the room. */
  #entry(): Wire<Tab> | undefined {
    const own = this.#own();
    this.#role = 'watching';
    if (own === undefined || !this.#wantsToEnter) return undefined;
    try {
      const tab = this.#tabOf(own);
      // The gateway ignores this state if the tab is in the room already.
      if (own !== this.#written) this.#written = this.#hasSentState ? undefined : own;
      this.#hasSentState = true;
      this.#role = 'entering';
      this.#ownError = undefined;
      return tab;
    } catch (thrown) {
      this.#ownError = toDomainError(thrown);
      return undefined;
    }
  }

  #refuse(thrown: unknown): void {
    this.#refusedAtMs = this.#run.ports.clock.monotonicMs();
    this.#ownError = toDomainError(thrown);
  }

  #apply({ reset, members = [], left = [] }: Update): void {
    const isChanged = reset || members.length + left.length > 0;
    if (reset || this.#members === undefined) this.#members = new Map();
    for (const { subject = '', state } of members)
      this.#members.set(subject, { subject, state: state ? JSON.parse(state) : undefined });
    for (const subject of left) this.#members.delete(subject);
    if (isChanged) this.#publish([...this.#members.values()].sort((a, b) => (a.subject < b.subject ? -1 : 1)));
    else this.#publish();
  }

  #publish(members = this.#run.snapshot().members): void {
    const shown = this.#run.snapshot();
    const error = this.#ownError;
    const status = error === undefined ? 'ready' : 'error';
    if (members !== shown.members || status !== shown.status || error !== shown.error)
      this.#run.publish({ status, error, members });
  }

  async #keepWriting(signal: AbortSignal): Promise<void> {
    const { clock, timers } = this.#run.ports;
    while (!signal.aborted) {
      const own = this.#own();
      const waitMs =
        own !== undefined && this.#role === 'entered' ? this.#dueAtMs(own) - clock.monotonicMs() : timerMsMax;
      if (own !== undefined && waitMs <= 0) {
        await this.#write(own, signal);
        await pause(timers, gapMs, signal);
      } else
        await pause(timers, Math.min(waitMs, timerMsMax), signal, (wake) => {
          this.#wakeWriter = wake;
          return () => undefined;
        });
    }
  }

  /** Repeating a state with a lifetime extends it, with one write in each half of that lifetime. */
  #dueAtMs(own: OwnState): number {
    const written = this.#written;
    const forMs = own.options.forMs;
    if (written === undefined || own.json !== written.json || forMs !== written.options.forMs) return 0;
    return own === written || forMs === undefined ? Infinity : written.atMs + forMs / 2;
  }

  async #write(own: OwnState, signal: AbortSignal): Promise<void> {
    const { topic, room } = this.#target;
    this.#written = own;
    try {
      await this.#feeds.link.call('SetPresence', () => ({ topic, room, tab: this.#tabOf(own) }), { signal });
      this.#ownError = undefined;
    } catch (thrown) {
      if (isPermanent(thrown) && !signal.aborted) this.#ownError = toDomainError(thrown);
      else this.#written = undefined;
    }
    if (!signal.aborted) this.#publish();
  }

  /** Throws if the state is invalid. */
  #tabOf({ json, atMs, options }: OwnState): Wire<Tab> {
    const { forMs } = checkOptionsTersely('set()', options, { forMs: is.number(1) }, invalid);
    if (json !== undefined && json.length > stateLengthMax)
      throw new DomainError(
        'INVALID_REQUEST',
        `a presence state can have at most ${stateLengthMax} characters of JSON`,
      );
    const ageMs = this.#run.ports.clock.monotonicMs() - atMs;
    const stateLifetime = forMs === undefined ? undefined : this.#feeds.link.duration(Math.max(0, forMs - ageMs));
    return { id: this.#tab, state: json, stateLifetime, subject: this.#target.options.subject };
  }
}
