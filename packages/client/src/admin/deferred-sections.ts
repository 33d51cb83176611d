/** Stands in for the sections of `client.admin` on a platform that loads their code when one is first called. */

import type { AdminDeps } from './calls.ts';
import { adminPart } from './on-demand.ts';
import type { Sections } from './sections.ts';

/** A synchronous member cannot be deferred, so it has no kind, and the table would not compile. */
type KindOf<Member> = Member extends (...args: never) => Promise<unknown>
  ? 'call'
  : Member extends (...args: never) => AsyncIterable<unknown>
    ? 'stream'
    : never;

const methods: { readonly [Name in keyof Sections]: { [Key in keyof Sections[Name]]: KindOf<Sections[Name][Key]> } } = {
  topics: { create: 'call', delete: 'call', describe: 'call', configure: 'call', addPartitions: 'call', list: 'call' },
  records: {
    listOffsets: 'call',
    deleteRecords: 'call',
    erase: 'call',
    erasureStatus: 'call',
    repairPartition: 'call',
  },
  nodes: {
    describeCluster: 'call',
    conditions: 'call',
    listControllers: 'call',
    addController: 'call',
    replaceController: 'call',
    removeController: 'call',
    transferController: 'call',
    drainBroker: 'call',
    unregisterBroker: 'call',
    brokers: 'call',
  },
  reassignments: { start: 'call', list: 'call', watch: 'stream', cancel: 'call' },
  leaders: { elect: 'call' },
  clusterConfig: { describe: 'call', alter: 'call' },
  features: { list: 'call', update: 'call' },
  transactions: { list: 'call', describe: 'call', abort: 'call' },
  groups: {
    list: 'call',
    describe: 'call',
    delete: 'call',
    deleteOffsets: 'call',
    removeMember: 'call',
    reset: 'call',
  },
  queues: {
    create: 'call',
    configure: 'call',
    pause: 'call',
    resume: 'call',
    delete: 'call',
    purge: 'call',
    drain: 'call',
    jobPage: 'call',
    list: 'call',
    describe: 'call',
    jobs: 'stream',
    job: 'call',
    retry: 'call',
    discard: 'call',
  },
  schemas: { set: 'call', check: 'call', get: 'call', versions: 'call', list: 'call', delete: 'call' },
  users: { set: 'call', revokePreviousPassword: 'call', delete: 'call', list: 'call' },
  acls: { create: 'call', delete: 'call', list: 'call', check: 'call' },
  quotas: { set: 'call', delete: 'call', list: 'call' },
  servers: { invite: 'call', revokeInvitation: 'call', remove: 'call', list: 'call' },
  metrics: { throughput: 'call', topics: 'call' },
  backup: {
    status: 'call',
    unfinishedRestores: 'call',
    resume: 'call',
    sync: 'call',
    list: 'call',
    verify: 'call',
    plan: 'call',
    restore: 'call',
    progress: 'call',
  },
};

export function deferredSections(deps: AdminDeps): Sections {
  let sections: Sections | undefined;
  const defer = (section: string, method: string, kind: string): unknown => {
    const call = (...args: unknown[]): Promise<unknown> =>
      deps.parts.call(adminPart, args, ({ createSections }, given) => {
        sections ??= createSections(deps);
        return Reflect.get(sections, section)[method](...given);
      });
    if (kind === 'call') return call;
    return async function* (...args: unknown[]): AsyncGenerator<unknown> {
      yield* (await call(...args)) as AsyncIterable<unknown>;
    };
  };
  return Object.fromEntries(
    Object.entries(methods).map(([section, kinds]) => [
      section,
      Object.fromEntries(Object.entries(kinds).map(([method, kind]) => [method, defer(section, method, kind)])),
    ]),
  ) as unknown as Sections;
}
