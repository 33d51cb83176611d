/**
 * Network faults: links that are cut in one or both directions, lose packets or are slow. Several can affect one node.
 */
import { between } from '../fault.ts';
import { clients, cutBetween, cutToward, type LinkFault } from '../links.ts';
import {
  anyMember,
  type BeginFault,
  chooseOne,
  chooseSome,
  type FleetFault,
  type FleetFaultContext,
  namesOf,
} from './fault.ts';
import type { Member } from './fleet.ts';

const lossPercent = 30;
/** The workload needs about 200 kB/s per broker. */
const bytesPerSecond = [20_000, 400_000] as const;

let linkFaults = 0;

async function cut({ fleet, random }: FleetFaultContext, linkFault: LinkFault, text: string): Promise<FleetFault> {
  const name = `link fault ${++linkFaults}`;
  await fleet.network.inject(name, linkFault);
  return { text, lastsMs: between(random, 1_000, 10_000), mend: () => fleet.network.heal(name) };
}

/** Isolates a process from the brokers, the controllers, all other processes, or all processes and clients. */
export const isolate: BeginFault = async (context) => {
  const { fleet, random } = context;
  const victim = anyMember(context);
  if (victim === undefined) return undefined;
  const others = fleet.members.filter((member) => member !== victim);
  const share = random.next();
  const far = share < 0.3 ? 'broker' : share < 0.5 ? 'controller' : undefined;
  const nodes = others.filter(({ role }) => far === undefined || role === far).map(({ node }) => node);
  const isWhole = far === undefined && random.next() < 0.6;
  const whom = isWhole ? 'everybody' : far === undefined ? 'all other processes' : `the ${far}s`;
  const cuts = cutBetween([victim.node], isWhole ? [...nodes, clients] : nodes);
  return await cut(context, { cuts }, `${victim.name} is cut off from ${whom}`);
};

/** Drops either the inbound or the outbound traffic between a process and one or all of the others. */
export const oneWay: BeginFault = async (context) => {
  const { fleet, random } = context;
  const victim = anyMember(context);
  if (victim === undefined) return undefined;
  const others = fleet.members.filter((member) => member !== victim);
  const one = chooseOne(others, random) as Member;
  const far = random.next() < 0.6 ? others : [one];
  const isDeaf = random.next() < 0.5;
  const nodes = far.map(({ node }) => node);
  const cuts = isDeaf ? cutToward(nodes, [victim.node]) : cutToward([victim.node], nodes);
  const whom = far.length > 1 ? 'the others' : one.name;
  return await cut(context, { cuts }, `${victim.name} ${isDeaf ? 'cannot receive from' : 'cannot send to'} ${whom}`);
};

/** Partitions the cluster into two sides. Clients can reach both. */
export const split: BeginFault = async (context) => {
  const { fleet, random } = context;
  const one = fleet.members.filter(() => random.next() < 0.5);
  const other = fleet.members.filter((member) => !one.includes(member));
  if (one.length === 0 || other.length === 0) return undefined;
  const nodes = (members: readonly Member[]): string[] => members.map(({ node }) => node);
  const cuts = cutBetween(nodes(one), nodes(other));
  return await cut(context, { cuts }, `${namesOf(one)} are split from ${namesOf(other)}`);
};

export const loss: BeginFault = async (context) => {
  const members = chooseSome(context.fleet.members, context.random);
  const losses = members.map(({ node }) => ({ node, percent: lossPercent }));
  return await cut(context, { losses }, `${lossPercent} % of the packets of ${namesOf(members)} are lost`);
};

/** Limits some brokers' bandwidth to less, or somewhat more, than the workload needs. */
export const slowLink: BeginFault = async ({ fleet, random }) => {
  const members = chooseSome(fleet.membersOf('broker'), random);
  if (members.some(({ node }) => fleet.network.isLimited(node))) return undefined;
  const rate = between(random, ...bytesPerSecond);
  await Promise.all(members.map(({ node }) => fleet.network.limit(node, rate)));
  return {
    text: `the links of ${namesOf(members)} carry ${(rate / 1_000).toFixed(0)} kB/s`,
    lastsMs: between(random, 3_000, 15_000),
    mend: async () => {
      await Promise.all(members.map(({ node }) => fleet.network.unlimit(node)));
    },
  };
};
