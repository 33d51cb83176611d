/** Builds the configuration of each in-process node from the test kit's fast defaults and the caller's settings. */
import { brokerSchema } from '@fleetmq/broker/sim';
import { controllerSchema } from '@fleetmq/controller/sim';
import { gatewaySchema } from '@fleetmq/gateway/sim';
import { DomainError } from '@fleetmq/shared';
import { type ConfigSchema, loadConfig } from '@fleetmq/shared/node';
import type { FleetRole } from '@fleetmq/shared/runtime/fleet';

/** Settings by their names in docs/reference/settings.md: `{ 'limits.partitions': 100, 'broker.drain-ms': '5s' }`. */
export type Settings = Readonly<Record<string, string | number | boolean | readonly string[]>>;

/**
 * These timeouts tolerate a stalled event loop. The controllers are told which brokers are running, and Raft counts at
 * most one tick per turn of the loop, so an election timeout of 8 ticks outlasts a round trip.
 *
 * Heartbeats take nearly all of an idle cluster's CPU time, because a broker also pings its peers with each one.
 */
const quick = {
  controller: {
    'raft.election-timeout-ms': 800,
    'raft.heartbeat-ms': 100,
    'broker.session-timeout-ms': 1_000,
    'broker.heartbeat-ms': 300,
  },
  broker: { 'broker.drain-ms': 3_000, 'broker.retention-check-ms': 200, 'broker.compaction-check-ms': 200 },
  gateway: { 'limits.drain-ms': 1_000 },
} satisfies Readonly<Record<FleetRole, Settings>>;

export const configsOf = {
  controller: (flags: readonly string[], wanted?: Settings) => load('controller', controllerSchema, flags, wanted),
  broker: (flags: readonly string[], wanted?: Settings) => load('broker', brokerSchema, flags, wanted),
  gateway: (flags: readonly string[], wanted?: Settings) => load('gateway', gatewaySchema, flags, wanted),
};

/** Throws INVALID_CONFIG for an unknown setting, an invalid value, or a setting that the test kit's own `flags` contain. */
function load<Schema extends ConfigSchema>(
  role: FleetRole,
  schema: Schema,
  flags: readonly string[],
  wanted: Settings = {},
) {
  const own = Object.keys(wanted).find((key) => flags.some((flag) => flag.startsWith(`--${key}=`)));
  if (own !== undefined)
    throw new DomainError('INVALID_CONFIG', `${own} of a ${role} is up to the fleet and cannot be overridden`);
  const settings = Object.entries({ ...quick[role], ...wanted }).map(([key, value]) => `--${key}=${value}`);
  return loadConfig({ schema, flags: [...flags, ...settings] }).config;
}
