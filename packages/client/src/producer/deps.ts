/** What a client gives to its producers, and to everything else that may write. */

import type { Codecs } from '@fleetmq/record';
import type { Checksum } from '@fleetmq/shared';
import type { Metadata } from '../rpc/metadata.ts';
import type { Parts } from '../rpc/parts.ts';
import type { ClientPorts } from '../rpc/ports.ts';
import type { Later } from './budget.ts';
import type { Identities } from './identity.ts';
import type { MissedRecords } from './missed-records.ts';
import type { TracingHooks } from './tracing-hooks.ts';

export interface ProducerPorts extends ClientPorts {
  readonly tracing?: TracingHooks | undefined;
}

export interface ProducerDeps {
  readonly metadata: Metadata;
  readonly clientId: string;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly later: Later;
  readonly ports: ProducerPorts;
  readonly parts: Parts;
  /** Present if the producer belongs to a single transaction. */
  readonly transaction?:
    | (Identities & { readonly transactionalId: string; readonly missed: MissedRecords })
    | undefined;
  /**
   * Aborts before the client closes its connections. It ends the producers that transactions and consumers still use.
   */
  readonly disconnecting?: AbortSignal;
  /** Runs when the producer has been closed. */
  readonly onClosed?: () => void;
}
