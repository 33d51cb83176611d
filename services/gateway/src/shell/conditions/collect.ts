/** Collects the conditions of the whole cluster. A node that cannot be read is a condition, and never fails the call. */
import { durationMs } from '@bufbuild/protobuf/wkt';
import type { Condition } from '@fleetmq/gen/client/conditions';
import {
  type GatewayReport,
  NodeConditionService,
  type ReadConditionsResponse,
} from '@fleetmq/gen/controller/node_conditions';
import { conditionToProto } from '@fleetmq/rpc';
import { apiVersion, conditionOf, type Finding, pause, type Subject } from '@fleetmq/shared';
import { callerSkew } from '../../domain/clock-skew.ts';
import { callNodes, lacksLeader, noControllerLeader, nodesOf, nodeTimeoutMs, type Outcome } from './nodes.ts';
import type { ReporterOptions } from './reporter.ts';

type Read = Outcome<ReadConditionsResponse>;

/** An election usually ends within this time. */
const electionMs = 2_500;
/** The least time between two reads of a node. */
const retryMs = 250;
/** Three reports, and the timeout of one. */
const silenceMs = 17_000;

/** By then, every broker has noticed an outage of the controllers. */
const noticedMs = 20_000;

/** A collection is shared and short, so nothing cancels it. */
const never = new AbortController().signal;

const leads = ({ controllerIds }: ReadConditionsResponse): boolean => controllerIds.length > 0;

export class ConditionCollector {
  readonly #options: ReporterOptions & { readonly incarnationId: string };
  #nextAtMs = 0;
  #next: Promise<Condition[]> | undefined;

  constructor(options: ReporterOptions & { readonly incarnationId: string }) {
    this.#options = options;
  }

  /** `callerTimeMs` is the caller's clock, or 0. */
  async collect(callerTimeMs = 0): Promise<Condition[]> {
    const { clock, conditions } = this.#options;
    const nowMs = clock.wallMs();
    const skew = callerSkew(conditions.node, nowMs, callerTimeMs);
    const own = skew === undefined ? [] : [conditionToProto(conditionOf(skew, conditions.node, nowMs))];
    return withoutRepeatedSkew([...(await this.#nextCollection()), ...own]);
  }

  /** Callers share the next collection, so their number does not load the nodes, and none gets an older state. */
  #nextCollection(): Promise<Condition[]> {
    const { clock, timers } = this.#options;
    this.#next ??= pause(timers, Math.max(0, this.#nextAtMs - clock.monotonicMs()), never).then(() => {
      [this.#next, this.#nextAtMs] = [undefined, clock.monotonicMs() + retryMs];
      return this.#collect();
    });
    return this.#next;
  }

  async #collect(): Promise<Condition[]> {
    const { conditions, clock, incarnationId } = this.#options;
    const reads = await this.#readAll();
    const reports = newestReports(reads).filter((each) => each.incarnationId !== incarnationId && !each.stopping);
    const live = reports.filter((report) => ageOf(report) < silenceMs);
    const own = conditions.list().filter(({ code }) => code !== 'NO_CONTROLLER_LEADER' || lacksLeader(reads, leads));
    const known = [
      ...reads.flatMap(({ response }) => response?.conditions ?? []),
      ...live.flatMap((report) => report.conditions),
      ...own.map(conditionToProto),
    ];
    const running = new Set([conditions.node, ...live.map(({ subject }) => subject)]);
    const silent = Map.groupBy(
      reports.filter(({ subject }) => !running.has(subject)),
      ({ subject }) => subject as Subject,
    );
    const findings = [
      ...unreadNodes(conditions.node, reads, known),
      ...Array.from(silent, ([subject, all]): Finding => {
        const ageMs = Math.min(...all.map(ageOf));
        return { code: 'CONDITIONS_UNKNOWN', subject, message: `${subject} has stopped reporting`, ageMs };
      }),
    ];
    if (lacksLeader(reads, leads) && !own.some(({ code }) => code === 'NO_CONTROLLER_LEADER'))
      findings.push(noControllerLeader(conditions.node, reads));
    const found = findings.map((each) => conditionOf(each, conditions.node, clock.wallMs() - (each.ageMs ?? 0)));
    const isLongLeaderless = own.some(
      ({ code, startTimeMs }) => code === 'NO_CONTROLLER_LEADER' && clock.wallMs() - startTimeMs >= noticedMs,
    );
    const hasLeader = !lacksLeader(reads, leads) || (isLongLeaderless && reads.some(followsControllers));
    return [...(hasLeader ? known.map(blameGateway) : known), ...found.map(conditionToProto)];
  }

  /** Leaves out the controllers that are configured here, but are no longer members. */
  async #readAll(): Promise<Read[]> {
    const { watch, transportAt, clock, timers } = this.#options;
    const untilMs = clock.monotonicMs() + electionMs;
    const method = NodeConditionService.method.readConditions;
    for (;;) {
      const reads = await Promise.all(
        callNodes(nodesOf(watch), transportAt, method, { version: apiVersion }, { timeoutMs: nodeTimeoutMs }),
      );
      if (lacksLeader(reads, leads) && clock.monotonicMs() + retryMs < untilMs) {
        await pause(timers, retryMs, never);
        continue;
      }
      const members = reads.flatMap(({ response }) => response?.controllerIds ?? []).map((id) => `controller ${id}`);
      return reads.filter(
        ({ node, response }) =>
          node.role === 'broker' ||
          members.length === 0 ||
          members.includes(node.subject) ||
          (response && leads(response)),
      );
    }
  }
}

/** Every gateway compares the clocks, so each reports the same node. */
function withoutRepeatedSkew(conditions: readonly Condition[]): Condition[] {
  const skewed = conditions.filter(({ code }) => code === 'CLOCK_SKEW');
  const bySubject = new Map(skewed.toReversed().map((each) => [each.subject, each]));
  return conditions.filter((each) => each.code !== 'CLOCK_SKEW' || bySubject.get(each.subject) === each);
}

function followsControllers({ node, response }: Read): boolean {
  return node.role === 'broker' && response?.conditions.every(({ code }) => code !== 'METADATA_STALE') === true;
}

/** A gateway cannot tell by itself whether the controllers are down or merely out of its reach. */
function blameGateway(condition: Condition): Condition {
  if (condition.code !== 'NO_CONTROLLER_LEADER') return condition;
  const subject = condition.subject as Subject;
  const message = `${subject} cannot reach the controller leader, although other nodes can`;
  const { startTime } = condition;
  const cutOff = conditionToProto(conditionOf({ code: 'GATEWAY_CUT_OFF', message }, subject, 0));
  return { ...cutOff, ...(startTime && { startTime }) };
}

/** Leaves out the nodes that the controllers already report as down. */
function unreadNodes(gateway: Subject, reads: readonly Read[], known: readonly Condition[]): Finding[] {
  const down = known.filter(({ code }) => code === 'BROKER_FENCED' || code === 'CONTROLLER_UNREACHABLE');
  return reads
    .filter(({ node, response }) => response === undefined && !down.some(({ subject }) => subject === node.subject))
    .map(({ node: { subject }, error }): Finding => {
      const code = 'CONDITIONS_UNKNOWN';
      return { code, subject, message: `${gateway} could not read the conditions of ${subject}: ${error?.code}` };
    });
}

function newestReports(reads: readonly Read[]): GatewayReport[] {
  const reports = reads.flatMap(({ response }) => response?.reports ?? []);
  const oldestFirst = reports.sort((left, right) => Number(left.sequence - right.sequence));
  return [...new Map(oldestFirst.map((report) => [report.incarnationId, report])).values()];
}

function ageOf({ age }: GatewayReport): number {
  return age === undefined ? 0 : durationMs(age);
}
