/**
 * Leaves this gateway's conditions with every controller and broker, from which any gateway can read them. The same calls show
 * which brokers it cannot reach, whether it reaches a controller leader, and whose clock differs from the others'.
 */
import { NodeConditionService, type ReportConditionsResponse } from '@fleetmq/gen/controller/node_conditions';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { LaneTransport } from '@fleetmq/rpc';
import { conditionToProto, reportedMax } from '@fleetmq/rpc';
import {
  apiVersion,
  type Clock,
  type Conditions,
  type Finding,
  type Logger,
  type Random,
  randomId,
  SupervisedTask,
  type Timers,
} from '@fleetmq/shared';
import { type ClockOffset, clockOffset, skewFindings } from '../../domain/clock-skew.ts';
import { callNodes, lacksLeader, noControllerLeader, nodesOf, nodeTimeoutMs, type Outcome } from './nodes.ts';

export interface ReporterOptions {
  readonly conditions: Conditions;
  readonly watch: MetadataWatch;
  readonly transportAt: (url: string) => LaneTransport;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly logger: Logger;
}

/** A node that did not respond has no offset. */
type TimedOutcome = Outcome<ReportConditionsResponse> & { readonly offset?: ClockOffset };

const periodMs = 5_000;
const retryMs = 1_000;
/** Within this time, a dead broker is fenced or a controller leader is elected. */
const failoverMs = 4_000;
const stopTimeoutMs = 300;

export class ConditionReporter {
  readonly incarnationId: string;
  readonly #options: ReporterOptions;
  readonly #task: SupervisedTask;
  /** What the last round could not reach, by the finding's key. */
  #faults = new Map<
    string | undefined,
    { readonly finding: Finding; readonly sinceMs: number; readonly lastMs: number }
  >();
  #skew: readonly Finding[] = [];
  #sequence = 0n;
  #isSettled = true;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.incarnationId = randomId(options.random, 8);
    const { clock, logger } = options;
    this.#task = new SupervisedTask({ name: 'reporting conditions', clock, logger }, (signal) => this.#round(signal));
    options.conditions.watch(() => this.#skew);
    options.conditions.watch(() =>
      [...this.#faults.values()]
        .filter(({ sinceMs, lastMs }) => lastMs - sinceMs >= failoverMs)
        .map(({ finding, sinceMs }) => ({ ...finding, ageMs: options.clock.monotonicMs() - sinceMs })),
    );
  }

  /** Call this once the gateway has its name. */
  start(): void {
    if (this.#sequence > 0n) return;
    this.#task.start({ timers: this.#options.timers, delayMs: () => (this.#isSettled ? periodMs : retryMs) });
    this.#task.tick();
  }

  /** Tells the nodes that this gateway's silence is intended. */
  async stop(): Promise<void> {
    await this.#task.stop();
    if (this.#sequence > 0n) await this.#report(undefined);
  }

  async #round(signal: AbortSignal): Promise<void> {
    // A fault counts from the start of one failed round to the start of another, so a pause of this process is not one.
    const lastMs = this.#options.clock.monotonicMs();
    const outcomes = await this.#report(signal);
    const findings = this.#findingsOf(outcomes);
    const ownClock = { subject: this.#options.conditions.node, minMs: 0, maxMs: 0 };
    this.#skew = skewFindings([...outcomes.flatMap(({ offset }) => offset ?? []), ownClock]);
    const known = this.#faults;
    this.#faults = new Map(
      findings.map((finding) => [finding.key, { finding, sinceMs: known.get(finding.key)?.sinceMs ?? lastMs, lastMs }]),
    );
    this.#isSettled = known.size + findings.length === 0;
  }

  /** The last report has no signal. */
  #report(signal: AbortSignal | undefined): Promise<TimedOutcome[]> {
    const { clock, conditions, watch, transportAt } = this.#options;
    const stopping = signal === undefined;
    const report = {
      incarnationId: this.incarnationId,
      sequence: ++this.#sequence,
      subject: conditions.node,
      conditions: stopping ? [] : conditions.list().slice(0, reportedMax).map(conditionToProto),
      stopping,
    };
    const [method, timeoutMs] = [
      NodeConditionService.method.reportConditions,
      stopping ? stopTimeoutMs : nodeTimeoutMs,
    ];
    const request = { version: apiVersion, report };
    const sentMs = clock.wallMs();
    const withOffset = (outcome: Outcome<ReportConditionsResponse>): TimedOutcome => {
      const timeMs = Number(outcome.response?.timeMs ?? 0);
      return timeMs === 0
        ? outcome
        : { ...outcome, offset: clockOffset(outcome.node.subject, timeMs, sentMs, clock.wallMs()) };
    };
    const calls = callNodes(nodesOf(watch), transportAt, method, request, { signal, timeoutMs });
    return Promise.all(calls.map((call) => call.then(withOffset)));
  }

  #findingsOf(outcomes: readonly Outcome<ReportConditionsResponse>[]): Finding[] {
    const { node: gateway } = this.#options.conditions;
    const unreachable = outcomes.flatMap(({ node: { role, subject, url }, error }): Finding[] => {
      // A limit on calls has its own condition.
      if (role !== 'broker' || error === undefined || error.code === 'LIMIT_EXCEEDED') return [];
      const message = `${gateway} cannot reach ${subject} at ${new URL(url).host}: ${error.code}`;
      return [{ code: 'BROKER_UNREACHABLE', key: subject, message }];
    });
    return lacksLeader(outcomes, ({ leader }) => leader)
      ? [noControllerLeader(gateway, outcomes), ...unreachable]
      : unreachable;
  }
}
