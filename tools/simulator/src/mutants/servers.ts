/** Mutants of the planner that adds and removes servers, and of its verdict. */
import {
  type Action,
  BrokerLinks,
  type Evidence,
  FullDisks,
  LossJudge,
  ServerPlanner,
  type Situation,
} from '@fleetmq/controller/sim';
import { Conditions } from '@fleetmq/shared';
import { runServers } from '../fleet/servers/run.ts';
import type { Plot } from '../fleet/servers/story.ts';
import { type CatchOptions, type CatchResult, searchSeeds } from './catch.ts';
import { type MutantBase, method } from './mutant.ts';

interface ServerMutant extends MutantBase {
  readonly plot?: Partial<Plot>;
}

export const serverMutants: readonly ServerMutant[] = [
  {
    name: 'second-server-votes',
    about: 'a learner is promoted as soon as it has caught up, so that two servers need each other',
    caughtBy: 'losing the second of two servers stops nothing',
    apply: () =>
      withFirstAction(({ controllers }) => {
        const learner = controllers.find(({ isVoter, isCaughtUp }) => !isVoter && isCaughtUp);
        return learner && { kind: 'promote-controllers', ids: [learner.controllerId] };
      }),
  },
  {
    name: 'second-server-gets-replicas',
    about: 'new topics use the second server before there is a third',
    caughtBy: 'losing the second of two servers stops nothing',
    apply: () =>
      withFirstAction(({ registry }) => {
        if (registry.hasGrown) return undefined;
        return { kind: 'alter-servers', registry: { ...registry, revision: registry.revision + 1, hasGrown: true } };
      }),
  },
  {
    name: 'controller-leaves-first',
    about: "a leaving server's controller is removed before its replicas have moved",
    caughtBy: 'a server exits only without replicas',
    plot: { isVictimDead: false, joinsFirst: true, interruptsGrowth: true },
    apply: () =>
      withFirstAction(({ registry, controllers }) => {
        const id = registry.servers.find(({ state }) => state === 'leaving')?.serverId ?? 0;
        return controllers.some(({ controllerId }) => controllerId === id)
          ? { kind: 'remove-controller', id }
          : undefined;
      }),
  },
  {
    name: 'moves-wait-for-dead-server',
    about: 'a move to a server that has died is never abandoned',
    caughtBy: 'a server is replaced',
    plot: { victim: 3, isVictimDead: true, interruptsGrowth: true },
    apply: () =>
      method(ServerPlanner.prototype, 'plan').withAnswer((plan) => ({
        ...plan,
        steps: plan.steps.filter(({ action }) => action === undefined || !('abandonedId' in action)),
      })),
  },
  {
    name: 'verdict-trusts-controller-links',
    about: 'the verdict assumes that the followers reach each other',
    caughtBy: 'the cluster survives a loss when it says so',
    plot: { ailments: Array(8).fill('controller port') },
    apply: () =>
      withEvidence((evidence) => ({
        checkOf: () => ({
          reachedIds: evidence.controllers.map(({ controllerId }) => controllerId),
          missedIds: [],
          isOutOfSpace: false,
          impairment: '',
        }),
      })),
  },
  {
    name: 'verdict-counts-full-disks',
    about: 'a replica counts although its disk is full',
    caughtBy: 'the cluster survives a loss when it says so',
    plot: { ailments: Array(4).fill('nearly full disk') },
    apply: () =>
      withEvidence(({ brokers }) => ({ brokers: { ...brokers, isFull: () => false, impairmentOf: () => undefined } })),
  },
  {
    name: 'nodes-hide-impairments',
    about: 'a node that cannot create files reports nothing, so it keeps its partitions and the verdict counts on it',
    caughtBy: 'the cluster survives a loss when it says so',
    plot: { ailments: Array(8).fill('no inodes') },
    apply: () => method(Conditions.prototype, 'impairment').withAnswer(() => undefined),
  },
  {
    name: 'verdict-waits-for-removed-server',
    about: 'the verdict wants a report from every broker that the cluster has ever had',
    caughtBy: 'the verdict is yes once all faults have healed',
    apply: () =>
      withEvidence(({ view, brokers }) => {
        const hasRemoved = (view.cluster.servers?.nextId ?? 0) - 1 > view.brokers().length;
        return hasRemoved ? { brokers: { ...brokers, isHeard: () => false } } : {};
      }),
  },
  {
    name: 'full-leader-stays',
    about: 'a broker whose disk is full keeps its partitions',
    caughtBy: 'one full disk stops no writes',
    plot: { ailments: ['nearly full disk'] },
    apply: () => method(FullDisks.prototype, 'elections').withAnswer(() => []),
  },
  {
    name: 'blocked-leader-stays',
    about: 'a broker that nobody reaches keeps its partitions',
    caughtBy: 'one blocked port stops no writes',
    plot: { ailments: ['blocked broker'] },
    apply: () => method(BrokerLinks.prototype, 'handOvers').withAnswer(() => []),
  },
];

/** The mutants need only the faults that the story itself has. */
export function catchServerMutant(mutant: ServerMutant, options: CatchOptions): Promise<CatchResult> {
  const run = (seed: number): ReturnType<typeof runServers> => runServers({ seed, faultsMs: 0, plot: mutant.plot });
  return searchSeeds(mutant, options, run, run);
}

function withEvidence(change: (evidence: Evidence) => Partial<Evidence>): () => void {
  return method(LossJudge.prototype, 'evidence').withAnswer((evidence) => ({ ...evidence, ...change(evidence) }));
}

function withFirstAction(choose: (situation: Situation) => Action | undefined): () => void {
  return method(ServerPlanner.prototype, 'plan').withAnswer((plan, planner) => {
    const action = choose(planner.observe() as Situation);
    return action === undefined ? plan : { ...plan, steps: [{ description: 'mutant', action }, ...plan.steps] };
  });
}
