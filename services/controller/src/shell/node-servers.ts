/** Wires up the registry of servers and its planner, which build on the node's other services. */
import type { Start } from './node-ports.ts';
import type { RaftParts } from './node-raft.ts';
import type { ServiceParts } from './node-services.ts';
import { LossJudge } from './servers/loss-judge.ts';
import { ServerAdmin } from './servers/server-admin.ts';
import { ServerPlanner } from './servers/server-planner.ts';

export interface ServerParts {
  readonly servers: ServerAdmin;
  readonly planner: ServerPlanner;
  readonly judge: LossJudge;
}

export function createServers(
  { config, ports, conditions, opened }: Start,
  raft: RaftParts,
  services: ServiceParts,
): ServerParts {
  const parts = { ...ports, ...raft, ...services };
  const planner = opened.use(
    new ServerPlanner({ ...parts, conditions, bytesPerSecond: config.balance['bytes-per-second'] }),
  );
  const judge = opened.use(new LossJudge(parts));
  return { planner, judge, servers: new ServerAdmin({ ...parts, planner, judge, controllerId: config.node.id }) };
}
