/**
 * The conditions of one node. A part of the node either describes its state on demand, so that a condition ends with its
 * cause, or notes an event, which is reported for a while. This keeps the start times, and logs whatever lasts.
 */
import type { Clock, Logger, Timers } from '../ports/ports.ts';
import { conditionCatalogue } from './catalogue.ts';
import {
  type Condition,
  conditionOf,
  type Finding,
  type Impairment,
  impairmentOf,
  type Subject,
  sortConditions,
} from './condition.ts';
import { LimitExceeded } from './limit-exceeded.ts';
import { causedBy, shortageOf } from './shortages.ts';

interface Episode {
  readonly finding: Finding;
  /** Monotonic. */
  readonly sinceMs: number;
  readonly startTimeMs: number;
  readonly isLogged: boolean;
}

const sampleMs = 5_000;
/** Every heartbeat needs the impairment, and some sources scan all queues or partitions. */
const impairmentLastsMs = 2_000;
/** A restart or a failover ends sooner, and has log lines of its own. */
const logAfterMs = 10_000;
const logLinesMax = 20;
const eventMs = 30_000;
const eventsMax = 1_000;

export class Conditions {
  node: Subject;
  readonly #clock: Clock;
  readonly #logger: Logger;
  readonly #sources = new Set<() => Iterable<Finding>>();
  /** The most recently noted one is last. */
  readonly #events = new Map<string, { readonly finding: Finding; readonly sinceMs: number; untilMs: number }>();
  readonly #counted = new WeakSet<LimitExceeded>();
  readonly #suppressed = new Set<Finding['code']>();
  #episodes = new Map<string, Episode>();
  #impairment: Impairment | undefined;
  #listedAtMs = Number.NEGATIVE_INFINITY;

  constructor(node: Subject, { clock, logger }: { readonly clock: Clock; readonly logger: Logger }) {
    this.node = node;
    this.#clock = clock;
    this.#logger = logger;
  }

  /** Calls `source` every few seconds until the result is called. It must be cheap, and must not throw. */
  watch(source: () => Iterable<Finding>): () => void {
    this.#sources.add(source);
    return () => this.#sources.delete(source);
  }

  /** Reports an event until it has not happened again for `forMs`. */
  note(finding: Finding, forMs: number = eventMs): void {
    const [key, nowMs] = [keyOf(finding), this.#clock.monotonicMs()];
    const known = this.#events.get(key);
    const event = known !== undefined && nowMs < known.untilMs ? known : { finding, sinceMs: nowMs, untilMs: 0 };
    event.untilMs = nowMs + forMs;
    this.#events.delete(key);
    this.#events.set(key, event);
    if (this.#events.size > eventsMax) this.#events.delete(this.#events.keys().next().value as string);
  }

  /** Stops reporting a code for the rest of the process, because a lasting condition explains it. */
  suppress(code: Finding['code']): void {
    this.#suppressed.add(code);
  }

  /** Notes the error if one of this node's limits caused it. `about` is for a limit that does not know its subject. */
  noteRefusal(error: unknown, about?: Subject): void {
    if (!(error instanceof LimitExceeded) || this.#counted.has(error)) return;
    this.#counted.add(error);
    const { isFull, setting, remedy, subject = about } = error.limit;
    const calls = [undefined, 'cluster', this.node].includes(subject) ? 'some calls' : `calls for ${subject}`;
    const message = `${this.node} is refusing ${calls}: ${error.message}`;
    const code = isFull ? 'LIMIT_REACHED' : 'CALLS_THROTTLED';
    this.note(causedBy(shortageOf(error), { code, message, subject, setting, remedy }));
  }

  /** Returns the current conditions, errors first. */
  list(): Condition[] {
    const [nowMs, wallMs] = [this.#clock.monotonicMs(), this.#clock.wallMs()];
    const current = new Map<string, Episode>();
    // Of the findings with one key, only the last is listed, but any of them may impair the node.
    const lasting: Finding[] = [];
    for (const finding of this.#findings(nowMs)) {
      if (this.#suppressed.has(finding.code)) continue;
      const { ageMs = 0 } = finding;
      const key = keyOf(finding);
      const known = this.#episodes.get(key) ?? { sinceMs: nowMs - ageMs, startTimeMs: wallMs - ageMs, isLogged: false };
      const episode = { ...known, finding };
      current.set(key, episode);
      if (hasLasted(episode, nowMs)) lasting.push(finding);
    }
    for (const [key, { finding, isLogged }] of this.#episodes) {
      if (isLogged && !current.has(key))
        this.#logger.info({ condition: finding.code, subject: finding.subject ?? this.node }, 'a condition has ended');
    }
    this.#episodes = current;
    const due = [...current.values()].filter((each) => hasLasted(each, nowMs));
    this.#impairment = impairmentOf(this.node, lasting);
    this.#listedAtMs = nowMs;
    const conditions = due.map(({ finding, startTimeMs }) => conditionOf(finding, this.node, startTimeMs));
    return sortConditions(conditions, ({ severity }) => severity === 'error');
  }

  /** Returns why this node cannot be counted on, if it cannot. The result is never older than the last `list()`. */
  impairment(): Impairment | undefined {
    if (this.#clock.monotonicMs() - this.#listedAtMs >= impairmentLastsMs) this.list();
    return this.#impairment;
  }

  /** Returns the reason if the whole node is impaired, and not only one of its replicas. */
  nodeImpairment(): string | undefined {
    const impairment = this.impairment();
    return impairment?.extent === 'node' ? impairment.message : undefined;
  }

  /** Samples the sources until the result is disposed of, so that start times and logs do not depend on a reader. */
  sample(timers: Timers): Disposable {
    const timer = timers.every(sampleMs, () => this.#logLasting());
    return { [Symbol.dispose]: () => timer.cancel() };
  }

  #logLasting(): void {
    this.list();
    const nowMs = this.#clock.monotonicMs();
    const unlogged = [...this.#episodes].filter(([, each]) => !each.isLogged && hasLasted(each, nowMs, logAfterMs));
    for (const [key, episode] of unlogged.slice(0, logLinesMax)) {
      const { code, subject, message, remedy } = conditionOf(episode.finding, this.node, 0);
      this.#logger.warn({ condition: code, subject, remedy }, message);
      this.#episodes.set(key, { ...episode, isLogged: true });
    }
  }

  *#findings(nowMs: number): Generator<Finding> {
    for (const source of this.#sources) yield* source();
    for (const [key, { finding, sinceMs, untilMs }] of this.#events) {
      if (nowMs >= untilMs) this.#events.delete(key);
      else yield { ...finding, ageMs: nowMs - sinceMs };
    }
  }
}

function keyOf({ code, subject, setting = '', key = '' }: Finding): string {
  return `${code}\n${setting}\n${key}\n${subject}`;
}

function hasLasted({ finding, sinceMs }: Episode, nowMs: number, leastMs = 0): boolean {
  return nowMs - sinceMs >= Math.max(leastMs, conditionCatalogue[finding.code].afterMs ?? 0);
}
