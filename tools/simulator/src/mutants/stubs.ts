/**
 * Mutants of the rules that keep a caller with generated stubs safe. Each runs on a small cluster that does not fail, with only the
 * one fault of the workload's own that exposes it, so nearly every seed catches it.
 */
import { fromBinary } from '@bufbuild/protobuf';
import { Acknowledgments, NamedTransactions, Producer, Reading, Replica, Sequencer } from '@fleetmq/broker/sim';
import { GroupCoordinator, TransactionCoordinator } from '@fleetmq/coordinator';
import type { WriteStyle } from '@fleetmq/faults/stub-caller';
import { DeliveryWindow, HeldResult, MemberPartitions, MemberProgress } from '@fleetmq/gateway/sim';
import { IsolationLevel } from '@fleetmq/gen/client/consumer';
import { ProduceRequestSchema } from '@fleetmq/gen/client/producer';
import { AcknowledgmentLevel } from '@fleetmq/gen/common/types';
import { IdempotencyWindow } from '@fleetmq/log';
import { StreamRefusals } from '@fleetmq/rpc';
import { ResponseOrder } from '@fleetmq/shared';
import { smallFleet } from '../fleet/seed.ts';
import { historyRule, orderlyRule, outputTopic } from '../fleet/stubs/ledger.ts';
import { roundsRule } from '../fleet/stubs/one-epoch-writer.ts';
import { bareCaller, type CallFaults, type StubSeed, type StubsSeedPart, stubs } from '../fleet/stubs/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, together } from './mutant.ts';

const orderly = stubs(2);

function calm(overrides: Partial<StubSeed>, faultsMs = 8_000): StubsSeedPart {
  const seed = { ...orderly.stubs, partitions: 2, hasOneEpochWriter: false, habits: {}, ...overrides };
  return { ...orderly, ...smallFleet, sendEveryMs: 2_000, faultsMs, stubs: seed };
}

/** Transformers with one style and one kind of fault. Each of their writes has one record. */
function writing(style: Omit<WriteStyle, 'isStreamed'>, faults: Partial<CallFaults>, faultsMs?: number): StubsSeedPart {
  const callFaults = { discard: 0, abort: 0, stall: 0, reset: 0, refuse: 0, ...faults };
  const styles = [{ ...style, isStreamed: false }];
  return calm({ backlog: 0, writesMax: 1_000, styles, callFaults, isOrderly: false }, faultsMs);
}

/** Callers that set no optional field, with one kind of fault. Their transactions write on streams. */
function bare(faults: Partial<CallFaults>): StubsSeedPart {
  const callFaults = { discard: 0, abort: 0, stall: 0, reset: 0, refuse: 0, ...faults };
  const styles = bareCaller.styles.filter(({ isStreamed }) => isStreamed);
  return calm({ ...bareCaller, backlog: 0, styles, callFaults, isOrderly: false });
}

/** Members whose streams end every second or two, while responses wait in their queues. */
function queueing(): StubsSeedPart {
  const callFaults = { discard: 0, abort: 0, stall: 0, reset: 0, refuse: 0 };
  const habits = { queuesResponses: true, subscribeDeadlineMs: 1_500 };
  return calm({ backlog: 0, callFaults, habits, isOrderly: false }, 30_000);
}

/** No method decides the acknowledgment level, so this skips the wait of every write to the output but a marker. */
function acknowledgeOutputsAtOnce(): () => void {
  let isMarker = false;
  let topic = '';
  return together(
    patch(Producer.prototype, 'endTransaction', (real) => {
      return function (this: Producer, ...args) {
        isMarker = true;
        Reflect.apply(real, this, args);
        isMarker = false;
      };
    }),
    method(Replica.prototype, 'onAppended').withAnswer((answer, replica) => {
      topic = replica.topic;
      return answer;
    }),
    patch(Acknowledgments.prototype, 'wait', (real) => {
      return function (this: Acknowledgments, rule, waiter) {
        if (topic === outputTopic && !isMarker) waiter.done(undefined);
        else Reflect.apply(real, this, [rule, waiter]);
      };
    }),
  );
}

function withoutTransaction(key: string): string {
  return key.replace(/ \(in transaction .*\)$/, '');
}

export const stubMutants: readonly FleetMutant[] = [
  {
    name: 'unset-acks-is-none',
    about: 'a write without acks is acknowledged before it is on any disk (P1)',
    caughtBy: 'what is acknowledged is committed',
    fixed: bare({ abort: 0.5 }),
    apply: () =>
      method(Producer.prototype, 'appendRecords').withArguments(([ask, ...rest]) => [
        { ...ask, acks: fromBinary(ProduceRequestSchema, ask.request).acks ?? AcknowledgmentLevel.ACK_NONE },
        ...rest,
      ]),
  },
  {
    name: 'refused-write-succeeds',
    about: "a stream ends with OK although a transaction's write was refused, and the rest is committed",
    caughtBy: historyRule,
    fixed: bare({ refuse: 0.2 }),
    apply: () => patch(StreamRefusals.prototype, 'noteRefusal', () => () => undefined),
  },
  {
    name: 'unset-isolation-is-uncommitted',
    about: 'a read without an isolation level returns the records of aborted transactions',
    caughtBy: historyRule,
    fixed: bare({ abort: 0.5 }),
    apply: () =>
      method(Reading.prototype, 'subscribe').withArguments(([request, call]) => [
        { ...request, isolationLevel: request.isolationLevel ?? IsolationLevel.READ_UNCOMMITTED },
        call,
      ]),
  },
  {
    name: 'sequence-alone-is-retry',
    about: 'a write with a used sequence number is a retry, whatever its records (P15)',
    caughtBy: historyRule,
    fixed: writing({ identity: 'nothing', joinsBy: 'request' }, { abort: 0.1 }),
    apply: () =>
      together(
        patch(Sequencer.prototype, 'number', () => (write) => write.batch),
        patch(Sequencer.prototype, 'confirmRetry', () => () => true),
      ),
  },
  {
    name: 'gateway-retry-unmarked',
    about: "a gateway's retry reaches the leader without is_retry, and is numbered again (P15)",
    caughtBy: historyRule,
    fixed: writing({ identity: 'nothing', joinsBy: 'request' }, { reset: 0.2 }),
    apply: () =>
      method(Producer.prototype, 'appendRecords').withArguments(([ask, ...rest]) => [
        { ...ask, isRetry: false },
        ...rest,
      ]),
  },
  {
    name: 'key-outlives-abort',
    about: 'the idempotency key of an aborted write makes the next transaction skip that write',
    caughtBy: historyRule,
    fixed: writing({ identity: 'key', joinsBy: 'request' }, { abort: 0.5 }),
    apply: () =>
      together(
        method(IdempotencyWindow.prototype, 'check').withArguments(([key, ...rest]) => [
          withoutTransaction(key),
          ...rest,
        ]),
        method(IdempotencyWindow.prototype, 'record').withArguments(([key, ...rest]) => [
          withoutTransaction(key),
          ...rest,
        ]),
      ),
  },
  {
    name: 'named-transaction-ignored',
    about: 'Record.transactional_id is only a label, so aborted records stay visible',
    caughtBy: historyRule,
    fixed: writing({ identity: 'nothing', joinsBy: 'client-id' }, { abort: 0.5 }),
    apply: () => patch(NamedTransactions.prototype, 'concerns', () => () => false),
  },
  {
    name: 'interruption-unnoticed',
    about:
      'after a transaction has timed out, its remaining writes without an epoch join the next one, and its commit is fenced',
    caughtBy: 'only another process fences a producer',
    fixed: writing({ identity: 'nothing', joinsBy: 'client-id' }, { stall: 0.2 }),
    apply: () =>
      method(TransactionCoordinator.prototype, 'find').withAnswer((known) => {
        if (known === undefined) return undefined;
        const { isInterrupted: _, ...producer } = known;
        return producer;
      }),
  },
  {
    name: 'later-commits-are-retries',
    about: 'a commit with the epoch of the previous transaction succeeds as its retry, and leaves later writes open',
    caughtBy: roundsRule,
    fixed: calm({ backlog: 0, hasOneEpochWriter: true, isOrderly: false }),
    apply: () => patch(TransactionCoordinator.prototype, 'resolveEnd', () => (request) => request),
  },
  {
    name: 'transaction-writes-unreplicated',
    about: "a transaction's writes without acks are acknowledged as ACK_NONE, so a failover can lose them (P17)",
    caughtBy: 'what is acknowledged is committed',
    fixed: writing({ identity: 'key', joinsBy: 'request' }, { abort: 0.1 }),
    apply: acknowledgeOutputsAtOnce,
  },
  {
    name: 'first-batch-untrimmed',
    about: "a member's stream starts with the whole batch that has the committed offset",
    caughtBy: orderlyRule,
    fixed: calm({}),
    apply: () =>
      together(
        method(HeldResult.prototype, 'prepare').withArguments(([, allowance]) => [0, allowance]),
        method(HeldResult.prototype, 'take').withArguments(([, allowance, usedBytes]) => [0, allowance, usedBytes]),
      ),
  },
  {
    name: 'released-before-commit',
    about: 'a revoked partition moves after the release delay, while its records wait in the buffers of the member',
    caughtBy: orderlyRule,
    fixed: calm({}),
    apply: () =>
      method(MemberPartitions.prototype, 'assign').withArguments(([assignment, nowMs]) => [assignment, nowMs, nowMs]),
  },
  {
    name: 'repeated-input-committed',
    about: 'a member of a Subscribe may commit records in a transaction a second time',
    caughtBy: historyRule,
    fixed: queueing(),
    apply: () =>
      method(GroupCoordinator.prototype, 'heartbeat').withArguments(([request, moment]) => [
        { ...request, streamStarts: [] },
        moment,
      ]),
  },
  {
    name: 'first-record-not-alone',
    about: 'a response that repeats records may end at or after their first copy, which hides the repeat',
    caughtBy: historyRule,
    fixed: queueing(),
    apply: () => patch(MemberPartitions.prototype, 'isAtRepeat', () => () => false),
  },
  {
    name: 'stalled-member-stays',
    about: 'a member that has left its loop without cancelling keeps its partitions',
    caughtBy: 'stub callers transform and handle every record',
    fixed: calm({ backlog: 0, abandonRate: 0.3, maxAgeSeconds: undefined, isOrderly: false }),
    apply: () => patch(MemberProgress.prototype, 'judge', () => () => undefined),
  },
  {
    name: 'responses-overtake',
    about: "a response without a correlation_id overtakes another partition's",
    caughtBy: historyRule,
    fixed: calm({ backlog: 0, habits: { omitsCorrelationIds: true }, isOrderly: false }),
    apply: () => patch(ResponseOrder.prototype, 'add', () => () => undefined),
  },
  {
    name: 'window-unlimited',
    about: "a member's stream runs any distance ahead of its commits",
    caughtBy: 'a stream stays close to its commits',
    fixed: calm({}),
    apply: () => patch(DeliveryWindow.prototype, 'allowance', () => () => Number.MAX_SAFE_INTEGER),
  },
];
