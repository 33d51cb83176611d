/** The mutants of the secured scenario. Each skips one access check, or keeps using an outdated decision. */
import { Producer, TopicMatcher } from '@fleetmq/broker/sim';
import { type Access, Authorizer, Rights, type Subject } from '@fleetmq/security';
import { AccessGate, StreamGuard } from '@fleetmq/security/gate';
import { type FleetSeedPart, secured } from '../fleet/seed.ts';
import type { FleetMutant } from './fleet-mutant.ts';
import { method, patch } from './mutant.ts';

/** The guests catch these mutants, so the rest of the workload is as light as possible. */
const fixed: FleetSeedPart = { ...secured, fleetFaults: ['kill'], faultEveryMs: 8_000, sendEveryMs: 2_000 };

const mutants: readonly FleetMutant[] = [
  {
    name: 'write-not-checked',
    about: 'nodes do not check WRITE on a topic',
    caughtBy: 'records come only from allowed principals',
    apply: () => skipCheck('WRITE', 'topic'),
  },
  {
    name: 'denied-write-appended',
    about: 'a broker responds with the denial of a write, but appends its records anyway',
    caughtBy: 'a denied write leaves no record',
    apply: () =>
      method(Producer.prototype, 'appendRecords').withArguments(([request, context, respond]) => {
        const denial = context.rights?.denial('WRITE', 'topic', request.target.topic);
        if (denial === undefined) return [request, context, respond];
        respond(denial);
        return [request, { ...context, rights: Rights.unrestricted }, () => undefined];
      }),
  },
  {
    name: 'read-not-checked',
    about: 'nodes do not check READ on a topic',
    caughtBy: 'records reach only allowed principals',
    apply: () => skipCheck('READ', 'topic'),
  },
  {
    name: 'group-not-checked',
    about: 'nodes do not check READ on a group',
    caughtBy: 'only allowed principals join a group',
    apply: () => skipCheck('READ', 'group'),
  },
  {
    name: 'transactional-id-not-checked',
    about: 'nodes do not check WRITE on a transactional ID',
    seed: 2,
    caughtBy: 'only allowed principals use a transactional ID',
    apply: () => skipCheck('WRITE', 'transactional_id'),
  },
  {
    name: 'cluster-not-checked',
    about: 'nodes do not check ALTER on the cluster',
    caughtBy: 'only allowed principals change ACLs',
    apply: () => skipCheck('ALTER', 'cluster'),
  },
  {
    name: 'pattern-ignores-rights',
    about: "a member's pattern also matches the topics that it may not read",
    caughtBy: 'members are assigned only topics that they may read',
    apply: () =>
      method(TopicMatcher.prototype, 'matching').withArguments(([stored]) => [stored.slice(stored.indexOf('\n') + 1)]),
  },
  {
    name: 'scope-not-checked',
    about: 'a scoped token has all the rights of its creator',
    caughtBy: 'records reach only allowed principals',
    seed: 2,
    apply: () => method(Authorizer.prototype, 'isInScope').withAnswer(() => true),
  },
  {
    name: 'stream-not-checked-again',
    about: 'an open stream continues after its token is logged out',
    caughtBy: 'records reach only allowed principals',
    seed: 4,
    apply: () => patch(StreamGuard.prototype, 'check', () => () => undefined),
  },
  {
    name: 'node-role-not-checked',
    about: "an internal listener serves a client's certificate as if it were a node's",
    seed: 6,
    caughtBy: 'records come only from allowed principals',
    apply: () => method(AccessGate.prototype, 'mayCall').withAnswer(() => true),
  },
  {
    name: 'forwarder-not-checked',
    about: 'an internal listener believes the forwarded caller that a client sends',
    caughtBy: 'records reach only allowed principals',
    seed: 2,
    apply: () => method(AccessGate.prototype, 'mayForward').withAnswer(() => true),
  },
  {
    name: 'permission-cached-forever',
    about: 'a cached permission survives the removal of its ACL',
    caughtBy: 'records come only from allowed principals',
    seed: 2,
    apply: () => cacheForever(true),
  },
  {
    name: 'denial-cached-forever',
    about: 'a cached denial survives a new ACL that allows the access',
    caughtBy: 'allowed principals make progress within a bounded time',
    seed: 5,
    apply: () => cacheForever(false),
  },
];

export const accessMutants: readonly FleetMutant[] = mutants.map((mutant) => ({ ...mutant, fixed }));

function skipCheck(operation: Access['operation'], resourceType: Access['resourceType']): () => void {
  const { denial } = Rights.prototype;
  function mutated(this: Rights, ...access: Parameters<typeof denial>): ReturnType<typeof denial> {
    return access[0] === operation && access[1] === resourceType ? undefined : denial.apply(this, access);
  }
  return patch(Rights.prototype, 'denial', () => mutated);
}

/** Once a subject has received this decision for an access, it always does. */
function cacheForever(decision: boolean): () => void {
  const { allows } = Authorizer.prototype;
  const cached = new WeakMap<Subject, Set<string>>();
  function mutated(this: Authorizer, subject: Subject, access: Access): boolean {
    const key = JSON.stringify(access);
    if (cached.get(subject)?.has(key)) return decision;
    const isAllowed = allows.call(this, subject, access);
    if (isAllowed === decision) cached.set(subject, (cached.get(subject) ?? new Set<string>()).add(key));
    return isAllowed;
  }
  return patch(Authorizer.prototype, 'allows', () => mutated);
}
