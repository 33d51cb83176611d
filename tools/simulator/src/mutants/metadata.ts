/** Mutants of the metadata state machine, its responses and its watch feed. */
import {
  DiskRaftStorage,
  decodeCommand,
  encodeCommand,
  joinEntryData,
  MetadataFeed,
  Proposals,
  StateMachine,
  splitEntryData,
} from '@fleetmq/controller/sim';
import type { LogIndex } from '@fleetmq/shared';
import { type Mutant, method, patchCommands } from './mutant.ts';
import { restartBrokers } from './scripts/raft.ts';

export const metadataMutants: readonly Mutant[] = [
  {
    name: 'isr-epoch-ignored',
    about: 'an ISR change is not checked against the epochs of its partition',
    caughtBy: 'the ISR and the leader change only with matching epochs',
    apply: () =>
      patchCommands((entry, machine) => {
        const { timestampMs, command } = splitEntryData(entry.data);
        const decoded = decodeCommand(command);
        if (decoded.kind !== 'change-isr') return entry;
        const partition = machine.image.partition(decoded.topicId, decoded.partition);
        if (partition === undefined || partition.leaderId !== decoded.brokerId) return entry;
        const { leaderEpoch, partitionEpoch } = partition;
        return {
          ...entry,
          data: joinEntryData({ timestampMs, command: encodeCommand({ ...decoded, leaderEpoch, partitionEpoch }) }),
        };
      }),
  },
  {
    name: 'broker-epoch-ignored',
    about: 'commands from an earlier incarnation of a broker are applied',
    caughtBy: 'commands of an old broker epoch change nothing',
    script: restartBrokers,
    apply: () =>
      patchCommands((entry, machine) => {
        const { timestampMs, command } = splitEntryData(entry.data);
        const decoded = decodeCommand(command);
        if (!('brokerEpoch' in decoded)) return entry;
        const brokerEpoch = machine.image.broker(decoded.brokerId)?.brokerEpoch ?? decoded.brokerEpoch;
        return { ...entry, data: joinEntryData({ timestampMs, command: encodeCommand({ ...decoded, brokerEpoch }) }) };
      }),
  },
  {
    name: 'feed-skips-an-event',
    about: 'the metadata feed leaves out the first event of every seventh change',
    caughtBy: 'a watcher has the metadata of its version',
    apply: () => {
      let count = 0;
      return method(MetadataFeed.prototype, 'add').withArguments(([events, version, stamp]) => {
        return [++count % 7 === 0 ? events.slice(1) : events, version, stamp];
      });
    },
  },
  {
    name: 'snapshot-too-old',
    about: 'a snapshot holds the state of the previous snapshot',
    caughtBy: 'equal state at equal index',
    apply: () => {
      const before = new WeakMap<StateMachine, Uint8Array>();
      return method(StateMachine.prototype, 'snapshotBytes').withAnswer((now, machine) => {
        const old = before.get(machine) ?? now;
        before.set(machine, now);
        return old;
      });
    },
  },
  {
    name: 'answered-too-early',
    about: 'a proposal is acknowledged when the preceding entry is applied',
    caughtBy: 'an acknowledged write is committed',
    seed: 6,
    apply: () =>
      method(Proposals.prototype, 'settle').withArguments(([entry, outcome]) => [
        { ...entry, index: (entry.index + 1) as LogIndex },
        outcome,
      ]),
  },
  {
    name: 'applied-twice',
    about: 'a restart applies a command of the snapshot again',
    caughtBy: 'the configuration is that of the log',
    apply: () =>
      method(DiskRaftStorage.prototype, 'saveSnapshot').withArguments(([snapshot, kept]) => [
        { ...snapshot, index: (snapshot.index - 1) as LogIndex },
        kept,
      ]),
  },
];
