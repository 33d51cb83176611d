/** What a service's composition root gives its telemetry, and what it gets back. */

import type { ServiceRoutes } from '@fleetmq/rpc';
import type { Conditions, Logger } from '@fleetmq/shared';
import { type MetricsRegistry, setting } from '@fleetmq/shared/node';
import { z } from 'zod';

/** The `tracing` section of every service's settings. */
export const tracingSettings = z
  .strictObject({
    'spans-per-second': setting
      .count({ default: 1_000, min: 10, max: 100_000 })
      .describe(
        'The most [spans](docs/operating/tracing.md) that a node records per second. Traces that the node starts ' +
          'itself may use a tenth of them.',
      ),
  })
  .prefault({});

export interface TelemetryOptions {
  readonly role: 'controller' | 'broker' | 'gateway';
  readonly version: string;
  readonly config: {
    /** Absent for a gateway. */
    readonly node?: { readonly id: number };
    readonly tracing: z.output<typeof tracingSettings>;
  };
  readonly metrics: MetricsRegistry;
  readonly logger: Logger;
  /** Receives the failures of exports. */
  readonly conditions?: Conditions | undefined;
}

/** Disposing of it exports what is left, for a limited time. */
export interface Telemetry extends AsyncDisposable {
  /** Returns the routes with tracing. An internal listener continues traces, but never starts one. */
  traced(listener: 'client' | 'internal', routes: readonly ServiceRoutes[]): readonly ServiceRoutes[];
}
