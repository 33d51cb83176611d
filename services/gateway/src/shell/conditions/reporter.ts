/**
 * Leaves this gateway's conditions with every controller and broker, from which any gateway can read them. The same calls show
 * which brokers it cannot reach, and whether it reaches a controller leader.
 */
import { NodeConditionService, type ReportConditionsResponse } from '@fleetmq/gen/controller/node_conditions';
import type { MetadataWatch } from '@fleetmq/metadata/link';
import type { LaneTransport } from '@fleetmq/rpc';
import { conditionToProto, reportedMax } from '@fleetmq/rpc/internal';
import { apiVersion, type Clock, type Logger, type Random, randomId, type Timers } from '@fleetmq/shared';
import { type Conditions, type Finding, SupervisedTask } from '@fleetmq/shared/internal';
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
  #sequence = 0n;
  #isSettled = true;

  constructor(options: ReporterOptions) {
    this.#options = options;
    this.incarnationId = randomId(options.random, 8);
    const { clock, logger } = options;
    this.#task = new SupervisedTask({ name: 'reporting conditions', clock, logger }, (signal) => this.#round(signal));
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
    const findings = this.#findingsOf(await this.#report(signal));
    const known = this.#faults;
    this.#faults = new Map(
      findings.map((finding) => [finding.key, { finding, sinceMs: known.get(finding.key)?.sinceMs ?? lastMs, lastMs }]),
    );
    this.#isSettled = known.size + findings.length === 0;
  }

  /** The last report has no signal. */
  #report(signal: AbortSignal | undefined): Promise<Outcome<ReportConditionsResponse>[]> {
    const { conditions, watch, transportAt } = this.#options;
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
    return Promise.all(callNodes(nodesOf(watch), transportAt, method, request, { signal, timeoutMs }));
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
