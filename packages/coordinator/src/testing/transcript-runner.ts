/**
 * Runs the commands of group transcripts. Partitions are written as `orders-0`. Members get the IDs m1, m2 and so on as
 * they join.
 *
 *     topic orders 3 [id=x] [racks=(a,b,a)]       racks are those of the partition leaders
 *     delete-topic orders
 *     wait 1000                                   advances the clock by 1000 ms and expires whatever is overdue
 *     move                                        fails over to another coordinator
 *     join g topics=(orders) [pattern=ord.*] [member=m1] [instance=i] [assignor=range] [timeout=ms] [rack=a]
 *     heartbeat g m1 epoch=1 owned=(orders-0) [topics=(...)]
 *     leave g m1 epoch=1
 *     commit g [m1] [epoch=1] offsets=(orders-0:7[:topic ID]) [transaction=1/0]
 *     end g 1/0 committed | aborted               ends the transaction of producer 1 in epoch 0
 *     offsets g [orders-0 ...] [stable=yes]
 *     delete g
 *     state g
 *     reset g offsets=(orders-0:7)
 *     list [prefix=a] [after=b] [size=10]
 *     delete-offsets g orders
 *     baselines on | off                          sets whether baselines are stored
 */

import { isDomainError, type TopicPartitionName } from '@fleetmq/shared';
import type { Command } from '@fleetmq/shared/transcript';
import type { OffsetAnswer, OffsetToCommit } from '../groups/requests.ts';
import { ReplayingCoordinator } from './replaying.ts';

export class TranscriptRunner {
  readonly #held = new ReplayingCoordinator();
  #members = 0;

  run(command: Command): string {
    try {
      return this.#run(command);
    } catch (error) {
      if (!isDomainError(error)) throw error;
      this.#held.assertSame();
      return `${error.code}: ${error.message}`;
    }
  }

  #run({ name, args }: Command): string {
    const words = args.filter(({ values }) => values.length === 0).map(({ key }) => key);
    const option = (key: string): readonly string[] => args.find((arg) => arg.key === key)?.values ?? [];
    const [first = '', second = '', ...rest] = words;
    const held = this.#held;
    const { live, moment } = held;
    const caller = { groupId: first, memberId: second, memberEpoch: Number(option('epoch')[0] ?? 0) };
    switch (name) {
      case 'topic':
        held.topics.set(first, { topicId: option('id')[0] ?? first, partitionCount: Number(second) });
        held.racks.set(first, option('racks'));
        return 'ok';
      case 'delete-topic':
        return held.topics.delete(first) ? 'ok' : 'no such topic';
      case 'wait':
        return this.#wait(Number(first));
      case 'move':
        held.moveOn();
        return 'ok';
      case 'join': {
        const answer = held.carryOut(
          live.join(
            {
              groupId: first,
              memberId: option('member')[0] ?? '',
              newMemberId: `m${++this.#members}`,
              instanceId: option('instance')[0] ?? '',
              clientId: '',
              rackId: option('rack')[0] ?? '',
              topics: option('topics'),
              topicPattern: option('pattern')[0] ?? '',
              assignor: option('assignor')[0] ?? '',
              rebalanceTimeoutMs: Number(option('timeout')[0] ?? 0),
            },
            moment,
          ),
        );
        return `${answer.memberId} epoch=${answer.memberEpoch} ${formatPartitions(answer.assignment)}`;
      }
      case 'heartbeat': {
        const request = { ...caller, owned: option('owned').map(partitionOf), topics: option('topics') };
        const { memberEpoch, assignment, heartbeatMs } = held.carryOut(live.heartbeat(request, moment));
        const told = assignment === undefined ? 'unchanged' : formatPartitions(assignment);
        return `epoch=${memberEpoch} ${told}, next in ${heartbeatMs} ms`;
      }
      case 'leave':
        held.carryOut(live.leave(caller, moment));
        return 'ok';
      case 'commit': {
        const offsets = option('offsets').map(offsetOf);
        const transaction = option('transaction').map(producerOf)[0];
        return formatOffsets(held.carryOut(live.commit({ ...caller, offsets, transaction }, moment)));
      }
      case 'reset':
        return formatOffsets(held.carryOut(live.reset(first, option('offsets').map(offsetOf), moment)));
      case 'list': {
        const [prefix = '', after = '', size = 100] = ['prefix', 'after', 'size'].map((key) => option(key)[0]);
        const groups = live.list({ prefix, after, size: Number(size) });
        return (
          groups.map(({ groupId, state, memberCount }) => `${groupId} ${state} ${memberCount}`).join('\n') || 'none'
        );
      }
      case 'offsets': {
        const partitions = [second, ...rest].filter((place) => place !== '').map(partitionOf);
        return formatOffsets(live.offsets(first, partitions, { ...moment, isStable: option('stable').length > 0 }));
      }
      case 'end': {
        const { producerId, producerEpoch } = producerOf(second);
        const isCommitted = rest[0] === 'committed';
        held.carryOut(live.endTransaction(first, { producerId, nextEpoch: producerEpoch + 1, isCommitted }));
        return 'ok';
      }
      case 'delete':
        held.carryOut(live.deleteGroup(first));
        return 'ok';
      case 'delete-offsets':
        return formatOffsets(held.carryOut(live.deleteOffsets(first, second, moment)));
      case 'baselines':
        held.storesBaselines = first === 'on';
        return 'ok';
      case 'state':
        return this.#state(first);
      default:
        throw new Error(`there is no command ${name}`);
    }
  }

  #wait(ms: number): string {
    const held = this.#held;
    const until = held.nowMs + ms;
    const removed: string[] = [];
    // Check once a second, as a node does, so that timeouts start on time. Waits of days use larger steps.
    const stepMs = Math.max(1_000, ms / 1_000);
    while (held.nowMs < until) {
      held.nowMs = Math.min(until, held.nowMs + stepMs);
      for (const decision of held.live.expire(held.moment)) removed.push(...held.carryOut(decision));
    }
    return removed.length === 0 ? 'nobody expired' : `expired: ${removed.join(' ')}`;
  }

  #state(groupId: string): string {
    const group = this.#held.live.groups.get(groupId);
    if (group === undefined) return 'no such group';
    const members = [...group.members.values()].map(({ memberId, epoch, held, target }) => {
      return `${memberId} epoch=${epoch} holds ${formatKeys(held)}, is to have ${formatKeys(target)}`;
    });
    return [`${members.length} members, ${group.offsets.size} offsets`, ...members].join('\n');
  }
}

function producerOf(text: string) {
  const [producerId = '0', producerEpoch] = text.split('/');
  return { producerId: BigInt(producerId), producerEpoch: Number(producerEpoch) };
}

function offsetOf(text: string): OffsetToCommit {
  const [place = '', offset, topicId = ''] = text.split(':');
  return { ...partitionOf(place), offset: Number(offset), leaderEpoch: 0, metadata: '', topicId };
}

function partitionOf(text: string): TopicPartitionName {
  const at = text.lastIndexOf('-');
  return { topic: text.slice(0, at), partition: Number(text.slice(at + 1)) };
}

function formatPartitions(partitions: readonly TopicPartitionName[]): string {
  return formatKeys(new Map(partitions.map(({ topic, partition }) => [`${topic}-${partition}`, undefined])));
}

function formatKeys(partitions: ReadonlyMap<string, unknown>): string {
  return `[${[...partitions.keys()].sort().join(' ')}]`;
}

function formatOffsets(answers: readonly OffsetAnswer[]): string {
  const lines = answers.map(({ target, offset, isNew, error }) => {
    const outcome = error === undefined ? (offset ?? (isNew ? 'new' : 'none')) : `${error.code}: ${error.message}`;
    return `${target.topic}-${target.partition} ${outcome}`;
  });
  return lines.length === 0 ? 'none' : lines.join('\n');
}
