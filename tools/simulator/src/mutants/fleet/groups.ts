/** Mutants of consumer groups: partition ownership and committed offsets. */
import { CoordinatorHost } from '@fleetmq/broker/sim';
import { type CallMoment, type Decision, GroupCoordinator, type GroupRecord, Suspicions } from '@fleetmq/coordinator';
import { GroupChange, Sessions } from '@fleetmq/coordinator/sim';
import type { FleetSeedPart } from '../../fleet/seed.ts';
import type { FleetMutant } from '../fleet-mutant.ts';
import { method, patch } from '../mutant.ts';
import { commitAfterReplacement, silenceOnlyMember, strandGroupCoordinator } from '../scripts/coordinators.ts';

type Commit = GroupCoordinator['commit'];

/** Members join and leave, and coordinators fail over. */
const busy: FleetSeedPart = {
  transactionalIds: 0,
  groupMembers: 3,
  transforms: false,
  partitions: 3,
  doubledRate: 0.3,
  fleetFaults: ['pause-leader', 'isolate-leader', 'kill'],
  faultLastsMs: 2_000,
};

const suspected: FleetSeedPart = { ...busy, suspectsClients: true, hasStaticMembers: false, groupSessionMs: 10_000 };

/** Builds the records for the requested offsets, without validating them. */
function recordsOf(...[{ groupId, memberEpoch, offsets }, { topics, wallMs }]: Parameters<Commit>): GroupRecord[] {
  return offsets.flatMap((wanted) => {
    const target = { topic: wanted.topic, partition: wanted.partition };
    const { topicId } = topics(wanted.topic) ?? {};
    if (topicId === undefined) return [];
    return [{ kind: 'offset', groupId, target, value: { ...wanted, topicId, memberEpoch, committedAtMs: wallMs } }];
  });
}

export const groupMutants: readonly FleetMutant[] = [
  {
    name: 'suspects-get-no-grace',
    about: 'a member is removed as soon as its connection is reported as dropped',
    caughtBy: 'no live member is removed',
    fixed: suspected,
    apply: () => method(Suspicions.prototype, 'suspect').withArguments(([id, , nowMs]) => [id, 0, nowMs]),
  },
  {
    name: 'heartbeats-leave-suspicion',
    about: 'a suspect is removed although it has called again',
    caughtBy: 'no live member is removed',
    fixed: suspected,
    apply: () =>
      patch(Sessions.prototype, 'touch', (real) => {
        return function (this: Sessions, ...args) {
          const undo = patch(Suspicions.prototype, 'clear', () => () => undefined);
          Reflect.apply(real, this, args);
          undo();
        };
      }),
  },
  {
    name: 'silence-needs-no-witness',
    about: "a suspect's grace period runs although no other member reaches the coordinator",
    caughtBy: 'no live member is removed',
    fixed: { ...suspected, groupMembers: 1, groupSessionMs: 30_000, doubledRate: 0, sendEveryMs: 1_000 },
    script: silenceOnlyMember,
    apply: () =>
      method(Suspicions.prototype, 'suspect').withArguments((args, suspicions) => {
        suspicions.witness(args[2]);
        return args;
      }),
  },
  {
    name: 'static-members-suspected',
    seed: 2,
    about: 'a static member is removed before its session expires',
    caughtBy: 'a partition has one reader of its group',
    fixed: { ...suspected, hasStaticMembers: true },
    apply: () =>
      patch(GroupCoordinator.prototype, 'suspect', (real) => {
        return function (this: GroupCoordinator, ...args) {
          const member = this.groups.get(args[0])?.members.get(args[1]);
          if (member === undefined) return;
          const { instanceId } = member;
          Object.assign(member, { instanceId: '' });
          Reflect.apply(real, this, args);
          Object.assign(member, { instanceId });
        };
      }),
  },
  {
    name: 'handed-over-at-once',
    about: 'a partition is assigned to its next owner before the previous one confirms that it has stopped',
    caughtBy: 'a partition has one reader of its group',
    fixed: busy,
    apply: () =>
      method(GroupChange.prototype, 'put').withArguments(([member]) => {
        const held = new Map([...member.held].filter(([key]) => member.target.has(key)));
        return [{ ...member, held }];
      }),
  },
  {
    name: 'commits-of-old-owners-accepted',
    about: 'a member commits for a partition that has since been assigned to another',
    caughtBy: 'no committed offset is lost',
    fixed: busy,
    apply: () =>
      patch(GroupCoordinator.prototype, 'commit', () => (request, moment) => ({
        answer: request.offsets.map(({ topic, partition, offset, metadata }) => {
          return { target: { topic, partition }, offset, metadata };
        }),
        records: recordsOf(request, moment),
      })),
  },
  {
    name: 'late-commits-take-back',
    about: 'a delayed commit moves the offset backward (J20)',
    caughtBy: 'no committed offset is lost',
    fixed: busy,
    apply: () =>
      patch(
        GroupCoordinator.prototype,
        'commit',
        (real) =>
          function commit(this: GroupCoordinator, request, moment) {
            const { answer } = real.call(this as never, request as never, moment as never) as ReturnType<Commit>;
            const offsets = request.offsets.filter((_, index) => answer[index]?.error === undefined);
            return { answer, records: recordsOf({ ...request, offsets }, moment) };
          },
      ),
  },
  {
    name: 'static-members-begin-anew',
    about: 'a returning static member is treated as new, and its partitions wait for its old session to expire',
    caughtBy: 'an instance has one member',
    seed: 5,
    fixed: { ...busy, hasStaticMembers: true },
    apply: () =>
      method(GroupCoordinator.prototype, 'join').withArguments(([request, moment]) => {
        return [{ ...request, instanceId: '' }, moment];
      }),
  },
  {
    name: 'replaced-members-stay',
    about: 'a static member keeps working after another with its instance ID has replaced it',
    caughtBy: 'only the owner of a partition commits for it',
    script: commitAfterReplacement,
    apply: () =>
      method(GroupCoordinator.prototype, 'join').withAnswer(({ answer, records }) => {
        return { answer, records: records.filter((record) => record.kind !== 'member' || record.value !== undefined) };
      }),
  },
  {
    name: 'silent-members-stay',
    about: 'a dead member keeps its partitions forever',
    caughtBy: 'the group reaches the end within a bounded time',
    seed: 2,
    fixed: busy,
    apply: () => patch(GroupCoordinator.prototype, 'expire', () => function* expire() {}),
  },
  {
    name: 'old-coordinators-answer',
    about:
      'committed offsets are returned without a confirming record, so a ' +
      'replaced coordinator returns stale ones (J16)',
    caughtBy: 'no committed offset is lost',
    fixed: { ...busy, doubledRate: 0, sendEveryMs: 500 },
    script: strandGroupCoordinator,
    apply: () =>
      patch(
        CoordinatorHost.prototype,
        'read',
        () =>
          async function read(this: CoordinatorHost<never, never>, look) {
            return look(this.coordinator);
          },
      ),
  },
  {
    name: 'members-of-two-epochs',
    about: 'the group epoch is not stored, so member epochs are reused',
    caughtBy: 'a member epoch belongs to one member',
    fixed: busy,
    apply: () =>
      method(GroupChange.prototype, 'records').withAnswer((records) => records.filter(({ kind }) => kind !== 'group')),
  },
  {
    name: 'answered-before-committed',
    about: 'a coordinator responds as soon as it has decided, before its records are committed (J16)',
    seed: 9,
    caughtBy: 'no committed offset is lost',
    fixed: busy,
    apply: () =>
      patch(
        CoordinatorHost.prototype,
        'call',
        (real) =>
          function call<Answer>(
            this: CoordinatorHost<never, never>,
            decide: (coordinator: never, moment: CallMoment) => Decision<Answer, never>,
          ): Promise<Answer> {
            return new Promise((resolve, reject) => {
              const decideAndAnswer: typeof decide = (coordinator, moment) => {
                const decision = decide(coordinator, moment);
                resolve(decision.answer);
                return decision;
              };
              (real.call(this as never, decideAndAnswer as never) as Promise<unknown>).catch(reject);
            });
          },
      ),
  },
];
