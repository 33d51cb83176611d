/** Mutants of erasing and its status, which the `backup` scenario's erasure trial must catch. */
import { BrokerFiles, JournalRemains, QueueStates, TrimmedRecords } from '@fleetmq/broker/sim';
import { MarkerSet } from '@fleetmq/log';
import { erasureRules } from '../fleet/backup/erasure-trial.ts';
import { briefly, restartLeader } from './backup.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch, together } from './mutant.ts';

/** A large journal overwrites nothing by chance. */
const journal = { writeBytes: 65_536, checkpointBytes: 1_048_576, checkpointMs: 60_000 };
const trial = { fixed: { ...briefly({ trial: 'erasure' }), upgrade: undefined, journal }, script: restartLeader };

export const erasureMutants: readonly FleetMutant[] = [
  {
    name: 'consumers-get-erased-records',
    about: 'reads ignore the markers that the log has not applied',
    caughtBy: erasureRules.isHidden,
    ...trial,
    apply: () => method(MarkerSet.prototype, 'mayHave').withAnswer(() => false),
  },
  {
    name: 'marker-hides-neighbors',
    about: 'a read leaves out every record of a batch that has an erased one',
    caughtBy: erasureRules.keepsOthers,
    ...trial,
    apply: () => method(MarkerSet.prototype, 'has').withAnswer((has, markers) => has || markers.mayHave(0, 2 ** 30)),
  },
  {
    name: 'journal-outlives-log',
    about: 'a broker forgets that its journal has the records of a log that has left',
    caughtBy: erasureRules.isTrue,
    ...trial,
    apply: () => patch(JournalRemains.prototype, 'note', () => () => undefined),
  },
  {
    name: 'pruned-records-stay',
    about: "a replica confirms a removal although its first segment has the records before the log's start",
    caughtBy: erasureRules.isTrue,
    ...trial,
    apply: () => patch(TrimmedRecords.prototype, 'run', () => async (_log, _lagMs, nowMs) => nowMs),
  },
  {
    name: 'pruning-is-never-confirmed',
    about: 'a pruned log never gets a clean time',
    caughtBy: erasureRules.isOnTime,
    ...trial,
    apply: () =>
      patch(TrimmedRecords.prototype, 'run', () => async (log, _lagMs, nowMs) => (log.startOffset > 0 ? 0 : nowMs)),
  },
  {
    name: 'plans-keep-results',
    about: "a restore's plan has the state of its queues, and the status does not look at plans",
    caughtBy: erasureRules.isTrue,
    ...trial,
    apply: () => {
      const values = new WeakMap<QueueStates, Uint8Array[]>();
      return together(
        method(QueueStates.prototype, 'apply').withArguments(([record, ...rest], states) => {
          values.set(states, [...(values.get(states) ?? []), record.value ?? new Uint8Array()]);
          return [record, ...rest];
        }),
        method(QueueStates.prototype, 'plan').withAnswer((_, states) => ({ queueState: values.get(states) ?? [] })),
        patch(BrokerFiles.prototype, 'plansWithStateOf', () => async () => []),
      );
    },
  },
];
