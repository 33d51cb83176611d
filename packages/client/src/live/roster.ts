/**
 * Decides who is present from the tabs' heartbeats. All its times are the servers', and a heartbeat has only durations, so no device's
 * clock matters. A heartbeat can affect only its own subject, however it was made. Pure.
 */
import type { PresenceMember } from './presence-types.ts';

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
}

export interface StoredHeartbeat {
  readonly subject: string;
  readonly text: string;
  readonly partition: number;
  readonly offset: number;
  readonly timeMs: number;
}

interface Tab extends Omit<StoredHeartbeat, 'text'>, Pick<Heartbeat, 'sequence' | 'state'> {
  readonly untilMs: number;
  readonly setAtMs: number;
  readonly stateUntilMs: number;
}

/** A browser runs a hidden tab's timers once a minute, so this allows for one missed heartbeat there. */
export const ttlMaxMs = 150_000;
export const stateLengthMax = 1_000;
const tabsMax = 32;

export class Roster<State> {
  readonly #subjects = new Map<string, Map<string, Tab>>();

  /** Ignores a record that is not a heartbeat. */
  add({ text, ...stored }: StoredHeartbeat): void {
    const heartbeat = parseHeartbeat(text);
    if (heartbeat === undefined) return;
    const { tab, sequence, state, ttlMs, ageMs, forMs = ttlMs } = heartbeat;
    const { subject, timeMs } = stored;
    const tabs = this.#subjects.get(subject) ?? new Map<string, Tab>();
    if (sequence <= (tabs.get(tab)?.sequence ?? -1)) return;
    const untilMs = timeMs + Math.min(ttlMs, ttlMaxMs);
    tabs.delete(tab);
    tabs.set(tab, { ...stored, sequence, state, untilMs, setAtMs: timeMs - ageMs, stateUntilMs: timeMs + forMs });
    for (const oldest of [...tabs.keys()].slice(0, -tabsMax)) tabs.delete(oldest);
    this.#subjects.set(subject, tabs);
  }

  remove(isRemoved: (tab: Omit<StoredHeartbeat, 'text'>) => boolean): void {
    for (const [subject, tabs] of this.#subjects) {
      for (const [name, tab] of tabs) if (isRemoved(tab)) tabs.delete(name);
      if (tabs.size === 0) this.#subjects.delete(subject);
    }
  }

  /** Returns who is present, and until when that holds without another heartbeat. */
  at(nowMs: number): { readonly members: PresenceMember<State>[]; readonly untilMs: number } {
    this.remove(({ timeMs }) => timeMs + ttlMaxMs <= nowMs);
    const members: PresenceMember<State>[] = [];
    let untilMs = nowMs + ttlMaxMs;
    for (const [subject, tabs] of this.#subjects) {
      const present = [...tabs.values()].filter((tab) => tab.untilMs > nowMs).sort((a, b) => b.setAtMs - a.setAtMs);
      const latest = present.find(({ state, stateUntilMs }) => state !== undefined && stateUntilMs > nowMs);
      if (present.length > 0) members.push({ subject, state: latest?.state as State | undefined });
      untilMs = Math.min(untilMs, latest?.stateUntilMs ?? untilMs, ...present.map((tab) => tab.untilMs));
    }
    return { members: members.sort((a, b) => (a.subject < b.subject ? -1 : 1)), untilMs };
  }
}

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
