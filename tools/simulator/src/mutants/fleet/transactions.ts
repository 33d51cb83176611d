/** Mutants of transactions, in the coordinator, in the partition logs and in the calls between them. */
import { CoordinatorHost, Enlister } from '@fleetmq/broker/sim';
import { TransactionCoordinator } from '@fleetmq/coordinator';
import { Bookkeeper, Log, ProducerTable, TransactionIndex } from '@fleetmq/log/sim';
import { attribute } from '@fleetmq/record';
import type { FleetSeedPart } from '../../fleet/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method, patch, together } from '../mutant.ts';
import { duplicateCallsLate, endDuringTransactions } from '../scripts/coordinators.ts';
import { leadAfterTruncation } from '../scripts/replicas.ts';

/** Many transactions, with coordinators that fail over. */
const busy: FleetSeedPart = {
  transactionalIds: 2,
  groupMembers: 0,
  transactionTimeoutMs: 2_000,
  doubledRate: 0.3,
  fleetFaults: ['pause-leader', 'isolate-leader', 'kill'],
  faultLastsMs: 2_000,
};

export const transactionMutants: readonly FleetMutant[] = [
  {
    name: 'markers-end-later-transactions',
    about: 'a delayed marker ends whichever transaction its producer has open by then (J12)',
    caughtBy: 'no producer is fenced without a successor',
    // A rate of 0 would create transports that never duplicate a call.
    fixed: { transactionalIds: 1, hasSteadyTransactors: true, partitions: 3, doubledRate: Number.MIN_VALUE },
    script: duplicateCallsLate,
    apply: () =>
      method(Log.prototype, 'endTransaction').withArguments(([end, at], log) => {
        const { producerEpoch = 0 } = log.producerState(end.producerId) ?? {};
        return [{ ...end, producerEpoch: Math.max(end.producerEpoch, producerEpoch + 1) }, at];
      }),
  },
  {
    name: 'sequences-kept-across-epochs',
    about:
      'the first batch of a transaction is mistaken for one with the same sequence in the previous transaction (J14)',
    caughtBy: 'the history of records is in order',
    fixed: busy,
    apply: () =>
      patch(
        ProducerTable.prototype,
        'record',
        (real) =>
          function record(this: ProducerTable, batch, baseOffset, at) {
            const batches = this.get(batch.producerId)?.batches ?? [];
            real.call(this as never, batch as never, baseOffset as never, at as never);
            const state = this.get(batch.producerId);
            const isMarker = (batch.attributes & attribute.control) !== 0;
            if (isMarker && state !== undefined) this.restore(batch.producerId, { ...state, batches });
          },
      ),
  },
  {
    name: 'ends-not-remembered',
    about: 'a commit that is retried because its response was lost is rejected (J15)',
    caughtBy: 'no producer is fenced without a successor',
    seed: 3,
    fixed: busy,
    apply: () =>
      method(TransactionCoordinator.prototype, 'apply').withArguments(([{ transactionalId, value }]) => [
        { transactionalId, value: value && { ...value, ended: undefined } },
      ]),
  },
  {
    name: 'late-commits-end-later-transactions',
    seed: 2,
    about: 'a delayed commit or abort ends whichever transaction its producer has open by then (J20)',
    caughtBy: 'the history of records is in order',
    fixed: busy,
    apply: () =>
      method(TransactionCoordinator.prototype, 'end').withArguments(([request], coordinator) => {
        const { producerEpoch = request.producerEpoch } = coordinator.find(request.transactionalId) ?? {};
        return [{ ...request, producerEpoch }];
      }),
  },
  {
    name: 'open-transactions-shown',
    about: 'the last stable offset does not stop at open transactions',
    caughtBy: 'the history of records is in order',
    seed: 3,
    fixed: busy,
    apply: () => patch(TransactionIndex.prototype, 'lastStableOffset', () => (highWatermark) => highWatermark),
  },
  {
    name: 'aborted-ones-forgotten-in-restart',
    about: 'a reopened log forgets which transactions were aborted',
    caughtBy: 'the history of records is in order',
    fixed: { ...busy, fleetFaults: ['kill', 'controlled-stop'], faultEveryMs: 1_500 },
    apply: () =>
      patch(
        TransactionIndex.prototype,
        'read',
        (real) =>
          function read(this: TransactionIndex, reader) {
            real.call(this as never, reader as never);
            this.forgetBelow(Number.POSITIVE_INFINITY);
          },
      ),
  },
  {
    name: 'aborted-ones-forgotten-when-cut',
    about: 'a truncated log forgets which transactions were aborted',
    caughtBy: 'the history of records is in order',
    fixed: { transactionalIds: 2, transactionTimeoutMs: 2_000 },
    script: leadAfterTruncation,
    apply: () =>
      method(Bookkeeper.prototype, 'rebuildProducers').withAwaited((_, [memory]) => {
        memory.transactions.forgetBelow(Number.POSITIVE_INFINITY);
      }),
  },
  {
    name: 'zombies-write-on',
    about: 'producer epochs are not compared, so a replaced producer writes into the transaction of its successor',
    seed: 10,
    caughtBy: 'no producer is fenced without a successor',
    fixed: busy,
    apply: () =>
      together(
        // An old epoch's batch counts as new. If it could be a retry in the new epoch, the sequencer would compare it forever.
        patch(ProducerTable.prototype, 'check', (real) => {
          return function (this: ProducerTable, batch, now) {
            const { producerEpoch = 0 } = this.get(batch.producerId) ?? {};
            return batch.producerEpoch < producerEpoch ? undefined : Reflect.apply(real, this, [batch, now]);
          };
        }),
        method(TransactionCoordinator.prototype, 'enlist').withArguments(([request], coordinator) => {
          const { producerEpoch = request.producerEpoch } = coordinator.find(request.transactionalId) ?? {};
          return [{ ...request, producerEpoch }];
        }),
      ),
  },
  {
    name: 'overdue-transactions-stay',
    about: 'a transaction whose producer is gone is never ended',
    caughtBy: 'all replicas are in sync and equal within a bounded time',
    fixed: { transactionalIds: 4, transactionTimeoutMs: 2_000 },
    script: endDuringTransactions,
    apply: () => patch(TransactionCoordinator.prototype, 'expire', () => function* expire() {}),
  },
  {
    name: 'partitions-not-enlisted',
    about: 'a partition is written to before the coordinator has added it to the transaction',
    caughtBy: 'all replicas are in sync and equal within a bounded time',
    fixed: busy,
    apply: () =>
      patch(Enlister.prototype, 'enlistPartition', () => (_caller, _replica, _bytes, tell) => tell(undefined)),
  },
  {
    name: 'one-partition-is-told',
    about: 'a coordinator remembers only the partition that was enlisted last',
    caughtBy: 'all replicas are in sync and equal within a bounded time',
    fixed: { ...busy, partitions: 3, burstMax: 8 },
    apply: () =>
      method(TransactionCoordinator.prototype, 'enlist').withAnswer(({ answer, records }) => ({
        answer,
        records: records.map(({ transactionalId, value }) => ({
          transactionalId,
          value: value && { ...value, partitions: new Map([...value.partitions].slice(-1)) },
        })),
      })),
  },
  {
    name: 'transactions-lost-with-their-coordinator',
    about: 'a new coordinator does not load the decisions of its predecessor (J13)',
    caughtBy: 'the state of a coordinator is that of its log',
    fixed: busy,
    apply: () =>
      patch(
        CoordinatorHost,
        'load',
        (real) => (options) =>
          real.call(
            CoordinatorHost as never,
            { ...options, kind: { ...options.kind, decode: () => undefined } } as never,
          ) as never,
      ),
  },
];
