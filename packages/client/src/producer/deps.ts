/** What a client gives to its producers, and to everything else that may write. */

import type { Codecs } from '@fleetmq/record';
import type { Checksum } from '@fleetmq/shared';
import type { CheckMode } from '../check-options.ts';
import type { Metadata } from '../metadata.ts';
import type { Parts } from '../parts/loader.ts';
import type { ClientPorts } from '../ports.ts';
import type { Later } from './budget.ts';
import type { Identities } from './identity.ts';

export interface ProducerDeps extends CheckMode {
  readonly metadata: Metadata;
  readonly clientId: string;
  readonly codecs: Codecs;
  readonly checksum: Checksum;
  readonly later: Later;
  readonly ports: ClientPorts;
  readonly parts: Parts;
  /** Present if the producer belongs to a single transaction. */
  readonly transaction?: (Identities & { readonly transactionalId: string }) | undefined;
  /**
   * Aborts before the client closes its connections. It ends the producers that transactions and consumers still use.
   */
  readonly disconnecting?: AbortSignal;
  /** Runs when the producer has been closed. */
  readonly onClosed?: () => void;
}
