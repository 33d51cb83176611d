/** The interface of a controller fault, and the context that it runs in. */
import type { Random } from '@fleetmq/shared';
import type { Cluster, Seat } from './cluster.ts';
import type { Findings } from './findings.ts';
import type { Leaders } from './leaders.ts';
import type { PrivateNetwork } from './network.ts';
import type { Prober } from './prober.ts';

export interface FaultContext {
  readonly cluster: Cluster;
  readonly network: PrivateNetwork;
  readonly leaders: Leaders;
  readonly prober: Prober;
  readonly findings: Findings;
  readonly random: Random;
}

/** An active fault. */
export interface Fault {
  /** Describes the fault and its targets. */
  readonly text: string;
  /** The seats that cannot count toward a majority until the fault is healed. */
  readonly victims: readonly Seat[];
  /** Whether the fault forces the election of a new leader. */
  readonly endsLeadership: boolean;
  /** The planned duration. */
  readonly lastsMs: number;
  mend(): Promise<void>;
}

export function between(random: Random, least: number, most: number): number {
  return least + random.next() * (most - least);
}
