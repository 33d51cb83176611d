/**
 * Decides who is present from the tabs' heartbeats. All its times are the servers', and a heartbeat has only durations, so no device's
 * clock matters. A heartbeat can affect only its own subject, however it was made. Pure.
 */
import { stateLengthMax } from '@fleetmq/shared';

/** The JSON in a record. Its durations count from the record's append. */
export interface Heartbeat {
  readonly tab: string;
  /** Increases with each heartbeat of the tab, because a write that has timed out may still be stored after the next. */
  readonly sequence: number;
  /** How long the tab counts as present. 0 means that it has left. */
  readonly ttlMs: number;
  readonly state?: unknown;
  /** How long ago the state was set, and how much longer it lasts. */
  readonly ageMs: number;
  readonly forMs?: number;
  /** The gateway that has written it for a page's Watch. */
  readonly gateway?: string;
}

interface StoredHeartbeat {
  readonly subject: string;
  readonly text: string;
  readonly partition: number;
  readonly offset: number;
  readonly timeMs: number;
}

interface RosterMember<State> {
  readonly subject: string;
  readonly state: State | undefined;
}

/** A tab's latest heartbeat. */
export interface RosterTab extends Omit<StoredHeartbeat, 'text'> {
  readonly heartbeat: Heartbeat;
  readonly untilMs: number;
  readonly setAtMs: number;
  readonly stateUntilMs: number;
}

/** The longest that any heartbeat counts. The hidden tabs of a 0.9.0 client, which write their own, need this much. */
export const ttlMaxMs = 150_000;
export const seatTtlMs = 50_000;
export const presenceHeartbeatMs = 20_000;
const tabsMax = 32;

export class Roster<State> {
  readonly #subjects = new Map<string, Map<string, RosterTab>>();

  /** Returns undefined if it ignores the record, which is outdated or is not a heartbeat. */
  add({ text, ...stored }: StoredHeartbeat): RosterTab | undefined {
    const heartbeat = parseHeartbeat(text);
    if (heartbeat === undefined) return undefined;
    const { tab, sequence, ttlMs, ageMs, forMs = ttlMs } = heartbeat;
    const { subject, timeMs } = stored;
    const tabs = this.#subjects.get(subject) ?? new Map<string, RosterTab>();
    if (sequence <= (tabs.get(tab)?.heartbeat.sequence ?? -1)) return undefined;
    const untilMs = timeMs + Math.min(ttlMs, ttlMaxMs);
    tabs.delete(tab);
    tabs.set(tab, { ...stored, heartbeat, untilMs, setAtMs: timeMs - ageMs, stateUntilMs: timeMs + forMs });
    for (const oldest of [...tabs.keys()].slice(0, -tabsMax)) tabs.delete(oldest);
    this.#subjects.set(subject, tabs);
    return tabs.get(tab);
  }

  tabOf(subject: string, tab: string): RosterTab | undefined {
    return this.#subjects.get(subject)?.get(tab);
  }

  remove(isRemoved: (tab: Omit<StoredHeartbeat, 'text'>) => boolean): void {
    for (const [subject, tabs] of this.#subjects) {
      for (const [name, tab] of tabs) if (isRemoved(tab)) tabs.delete(name);
      if (tabs.size === 0) this.#subjects.delete(subject);
    }
  }

  /** Extends every tab's presence by a pause of the server, during which no heartbeat could arrive. */
  extend(pauseMs: number): void {
    for (const tabs of this.#subjects.values()) {
      for (const [name, tab] of tabs) {
        if (tab.heartbeat.ttlMs === 0) continue;
        const stateUntilMs = tab.stateUntilMs + (tab.heartbeat.forMs === undefined ? pauseMs : 0);
        tabs.set(name, { ...tab, timeMs: tab.timeMs + pauseMs, untilMs: tab.untilMs + pauseMs, stateUntilMs });
      }
    }
  }

  /** Returns who is present, and until when that holds without another heartbeat. */
  at(nowMs: number): { readonly members: RosterMember<State>[]; readonly untilMs: number } {
    this.remove(({ timeMs }) => timeMs + ttlMaxMs <= nowMs);
    const members: RosterMember<State>[] = [];
    let untilMs = nowMs + ttlMaxMs;
    for (const [subject, tabs] of this.#subjects) {
      const present = [...tabs.values()].filter((tab) => tab.untilMs > nowMs).sort((a, b) => b.setAtMs - a.setAtMs);
      const latest = present.find(
        ({ heartbeat, stateUntilMs }) => heartbeat.state !== undefined && stateUntilMs > nowMs,
      );
      if (present.length > 0) members.push({ subject, state: latest?.heartbeat.state as State | undefined });
      untilMs = Math.min(untilMs, latest?.stateUntilMs ?? untilMs, ...present.map((tab) => tab.untilMs));
    }
    return { members: members.sort((a, b) => (a.subject < b.subject ? -1 : 1)), untilMs };
  }
}

/** Returns undefined if the text is not a heartbeat. */
function parseHeartbeat(text: string): Heartbeat | undefined {
  if (text.length > 2 * stateLengthMax) return undefined;
  try {
    const heartbeat: Heartbeat = JSON.parse(text);
    const { tab, sequence, ttlMs, ageMs, forMs = 0 } = heartbeat;
    return typeof tab === 'string' && [sequence, ttlMs, ageMs, forMs].every(Number.isFinite) ? heartbeat : undefined;
  } catch {
    return undefined;
  }
}
