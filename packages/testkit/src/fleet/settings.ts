/** What the members of a fleet are set to: what makes a fleet in one process quick, and what its user wants. */
import { brokerSchema } from '@fleetmq/broker/sim';
import { controllerSchema } from '@fleetmq/controller/sim';
import { gatewaySchema } from '@fleetmq/gateway/sim';
import { DomainError } from '@fleetmq/shared';
import { type ConfigSchema, loadConfig } from '@fleetmq/shared/runtime';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';

/** By their names in docs/operating/configuration.md: `{ 'limits.partitions': 100 }`. */
export type Settings = Readonly<Record<string, string | number | boolean>>;

/** Members share one event loop, so they are late together: elections and sessions need little patience. */
const quick = {
  controller: {
    'raft.election-timeout-ms': 300,
    'raft.heartbeat-ms': 50,
    'broker.session-timeout-ms': 1_000,
    'broker.heartbeat-ms': 100,
  },
  broker: { 'broker.drain-ms': 3_000, 'broker.retention-check-ms': 200, 'broker.compaction-check-ms': 200 },
  gateway: { 'limits.drain-ms': 1_000 },
} satisfies Readonly<Record<FleetRole, Settings>>;

export const configsOf = {
  controller: (flags: readonly string[], wanted?: Settings) => load('controller', controllerSchema, flags, wanted),
  broker: (flags: readonly string[], wanted?: Settings) => load('broker', brokerSchema, flags, wanted),
  gateway: (flags: readonly string[], wanted?: Settings) => load('gateway', gatewaySchema, flags, wanted),
};

/** `flags` are the fleet's own. INVALID_CONFIG: a setting that there is not, a value out of range, one of the fleet's own. */
function load<Schema extends ConfigSchema>(
  role: FleetRole,
  schema: Schema,
  flags: readonly string[],
  wanted: Settings = {},
) {
  const own = Object.keys(wanted).find((key) => flags.some((flag) => flag.startsWith(`--${key}=`)));
  if (own !== undefined) throw new DomainError('INVALID_CONFIG', `${own} of a ${role} is up to the fleet`);
  const settings = Object.entries({ ...quick[role], ...wanted }).map(([key, value]) => `--${key}=${value}`);
  return loadConfig({ schema, flags: [...flags, ...settings] }).config;
}
