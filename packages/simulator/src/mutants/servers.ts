/** Mutants of the planner that adds and removes servers. */
import { type Action, ServerPlanner, type Situation } from '@fleetmq/controller/internal';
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
];

/** The mutants need only the faults that the story itself has. */
export function catchServerMutant(mutant: ServerMutant, options: CatchOptions): Promise<CatchResult> {
  const run = (seed: number): ReturnType<typeof runServers> => runServers({ seed, faultsMs: 0, plot: mutant.plot });
  return searchSeeds(mutant, options, run, run);
}

function withFirstAction(choose: (situation: Situation) => Action | undefined): () => void {
  return method(ServerPlanner.prototype, 'plan').withAnswer((plan, planner) => {
    const action = choose(planner.observe() as Situation);
    return action === undefined ? plan : { ...plan, steps: [{ description: 'mutant', action }, ...plan.steps] };
  });
}
