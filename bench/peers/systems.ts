/** The systems that are compared. The first of each list is the reference for its ratios: FleetMQ, connected by URL. */
export interface System {
  readonly name: string;
  readonly title: string;
  readonly target: string;
  readonly entrance: string;
  /** Whether it syncs to disk before each acknowledgment. */
  readonly syncs: boolean;
}

export const baseline: System = { name: 'bare', title: 'Baseline', target: 'bare', entrance: 'direct', syncs: true };

export const oneNode: readonly System[] = [
  { name: 'fleetmq-url', title: 'FleetMQ', target: 'fleet-server', entrance: 'gateway', syncs: true },
  { name: 'fleetmq-direct', title: 'FleetMQ, direct', target: 'fleet-1', entrance: 'direct', syncs: true },
  baseline,
  { name: 'kafka-fsync', title: 'Kafka, syncing', target: 'kafka-1', entrance: 'fsync', syncs: true },
  { name: 'nats-always', title: 'NATS, syncing', target: 'nats-always', entrance: 'direct', syncs: true },
  { name: 'redis-always', title: 'Redis, syncing', target: 'redis-always', entrance: 'direct', syncs: true },
  { name: 'kafka', title: 'Kafka, default', target: 'kafka-1', entrance: 'default', syncs: false },
  { name: 'nats', title: 'NATS, default', target: 'nats', entrance: 'direct', syncs: false },
  { name: 'redis', title: 'Redis, everysec', target: 'redis', entrance: 'direct', syncs: false },
];

export const threeNodes: readonly System[] = [
  { name: 'fleetmq-url-r3', title: 'FleetMQ', target: 'fleet-3', entrance: 'gateway', syncs: true },
  { name: 'fleetmq-direct-r3', title: 'FleetMQ, direct', target: 'fleet-3', entrance: 'direct', syncs: true },
  { name: 'kafka-fsync-r3', title: 'Kafka, syncing', target: 'kafka-3', entrance: 'fsync', syncs: true },
  { name: 'kafka-r3', title: 'Kafka, default', target: 'kafka-3', entrance: 'default', syncs: false },
];
