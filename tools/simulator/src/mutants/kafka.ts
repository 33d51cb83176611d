/** The mutants of the kafka scenario. Each disables one rule of Kafka's groups, or of producers that keep one epoch. */
import { CoordinatorHost } from '@fleetmq/broker/sim';
import { GroupCoordinator, TransactionCoordinator } from '@fleetmq/coordinator';
import { ClassicChange, ClassicGroups, ConsumerGroups } from '@fleetmq/coordinator/sim';
import { ProducerTable } from '@fleetmq/log/sim';
import { LatestMetadata } from '@fleetmq/metadata/link';
import { type FleetSeedPart, type KafkaClientSeed, kafka } from '../fleet/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, together } from './mutant.ts';
import { endAtDeposedCoordinator, stallInTransaction } from './scripts/kafka.ts';

/** The Kafka clients and their own faults catch these mutants, so the rest of the run is as light as possible. */
const fixed: FleetSeedPart = {
  ...kafka,
  kafkaGroupProtocol: 'classic',
  brokers: 3,
  partitions: 2,
  producers: [{ acks: 'all', viaGateway: false, compression: 'none' }],
  consumers: [],
  burstMax: 1,
  sendEveryMs: 700,
  fleetFaults: ['transfer'],
  faultEveryMs: 8_000,
};

const stalling: KafkaClientSeed = { stallRate: 0.1, misroutedApis: [] };

const mutants: readonly FleetMutant[] = [
  {
    name: 'commits-not-fenced',
    about: 'a transaction commits offsets regardless of its member and generation (KIP-447)',
    caughtBy: 'a stale generation cannot commit',
    seed: 2,
    fixed: { groupSessionMs: 3_000, transactionTimeoutMs: 10_000, kafkaClients: stalling },
    apply: () =>
      method(ClassicGroups.prototype, 'commit').withArguments(([request, moment]) => [
        { ...request, memberId: '', generation: -1 },
        moment,
      ]),
  },
  {
    name: 'barrier-does-not-wait',
    about: 'a generation begins as soon as one member has joined',
    caughtBy: 'a rebalance waits for its members',
    apply: () =>
      method(ClassicChange.prototype, 'rebalance').withAnswer((_, change) => {
        if (change.joined().length > 0) change.startGeneration();
      }),
  },
  {
    name: 'heartbeats-hide-rebalances',
    about: 'a heartbeat succeeds although its member must join again',
    caughtBy: 'the Kafka group becomes stable within a bounded time',
    apply: () => patch(ClassicGroups.prototype, 'heartbeat', () => () => ({ answer: undefined, records: [] })),
  },
  {
    name: 'unchanged-list-releases-partitions',
    about: 'a heartbeat without a list of partitions counts as one with an empty list (KIP-848)',
    caughtBy: 'a partition has one reader of its group',
    fixed: { kafkaGroupProtocol: 'consumer', kafkaClients: stalling },
    apply: () =>
      method(ConsumerGroups.prototype, 'heartbeat').withArguments(([request, moment]) => [
        { ...request, owned: request.owned ?? [] },
        moment,
      ]),
  },
  {
    name: 'unstable-offsets-returned',
    about: 'a new owner gets the offsets from before a transaction that is still open (KIP-447)',
    caughtBy: 'each input is in the output once',
    fixed: {
      groupSessionMs: 3_000,
      transactionTimeoutMs: 10_000,
      kafkaClients: { stallRate: 0, commitPauseRate: 0.2, misroutedApis: [] },
    },
    apply: () =>
      method(GroupCoordinator.prototype, 'kafkaOffsets').withArguments(([groupId, partitions, { topics }]) => [
        groupId,
        partitions,
        { topics, isStable: false },
      ]),
  },
  {
    name: 'kept-epoch-survives-timeout',
    about: 'a producer whose transaction has timed out opens another, and commits only the rest of its work',
    caughtBy: 'the history of records is in order',
    fixed: { transactionTimeoutMs: 2_000, sendEveryMs: 1_000 },
    script: stallInTransaction,
    apply: () =>
      method(TransactionCoordinator.prototype, 'expire').withAnswer(function* (decisions) {
        for (const { answer, records } of decisions) {
          const unexpired = records.map(({ transactionalId, value }) => ({
            transactionalId,
            value: value?.kept ? { ...value, kept: { ...value.kept, isExpired: false } } : value,
          }));
          yield { answer, records: unexpired };
        }
      }),
  },
  {
    name: 'sequences-not-continued',
    about: 'a log expects each transaction of a kept epoch to start at sequence 0',
    caughtBy: 'a Kafka client gets no fatal error',
    apply: () => continueEpochs(() => 0),
  },
  {
    name: 'sequences-continued-into-next-producer',
    about: "a producer's first batches are compared with those of its predecessor",
    caughtBy: 'a Kafka client gets no fatal error',
    seed: 2,
    apply: () => continueEpochs(({ producerEpoch }) => producerEpoch),
  },
  {
    name: 'deposed-leader-refuses-sequence',
    about: 'a gateway with outdated metadata reports the sequence gap that a deposed leader sees',
    caughtBy: 'a Kafka client gets no fatal error',
    seed: 8,
    fixed: { kafkaClients: { stallRate: 0, misroutedApis: ['Produce'] } },
    apply: () => patch(LatestMetadata.prototype, 'reach', () => async () => true),
  },
  {
    name: 'end-resolved-by-deposed-coordinator',
    about: 'a deposed coordinator takes EndTxn for a retry of an earlier one, and reports success',
    caughtBy: 'the history of records is in order',
    fixed: { transactionTimeoutMs: 10_000, sendEveryMs: 1_000 },
    script: endAtDeposedCoordinator,
    apply: () => {
      let isEnd = false;
      return together(
        method(TransactionCoordinator.prototype, 'resolve').withArguments(([request]) => {
          isEnd = request.purpose === 'end';
          return [request];
        }),
        patch(
          CoordinatorHost.prototype,
          'callForCertain',
          () =>
            async function callForCertain(this: typeof CoordinatorHost.prototype, decide) {
              isEnd = false;
              const answer = this.call(decide);
              const isConfirmed = !isEnd;
              await answer;
              if (isConfirmed) await this.read(() => undefined);
              return answer;
            },
        ),
      );
    },
  },
];

export const kafkaMutants: readonly FleetMutant[] = mutants.map((each) =>
  each.script === undefined ? { ...each, fixed: { ...fixed, ...each.fixed } } : each,
);

/** Changes how many epochs the logs believe a batch to continue. */
function continueEpochs(epochsOf: (batch: { readonly producerEpoch: number }) => number): () => void {
  return together(
    method(ProducerTable.prototype, 'check').withArguments(([batch, now]) => [
      { ...batch, continuedEpochs: epochsOf(batch) },
      now,
    ]),
    method(ProducerTable.prototype, 'record').withArguments(([batch, ...rest]) => [
      { ...batch, continuedEpochs: epochsOf(batch) },
      ...rest,
    ]),
  );
}
