/** The mutants of the fleet scenario. Each disables one rule of a broker, a coordinator or the client. */
import { acknowledgmentMutants } from './fleet/acknowledgments.ts';
import { deletionMutants } from './fleet/deletions.ts';
import { exactlyOnceMutants } from './fleet/exactly-once.ts';
import { groupMutants } from './fleet/groups.ts';
import { illnessMutants } from './fleet/illness.ts';
import { journalMutants } from './fleet/journal.ts';
import { leadershipMutants } from './fleet/leadership.ts';
import { logMutants } from './fleet/logs.ts';
import { operationMutants } from './fleet/operations.ts';
import { producerMutants } from './fleet/producers.ts';
import { programMutants } from './fleet/programs.ts';
import { transactionMutants } from './fleet/transactions.ts';
import type { FleetMutant } from './fleet-mutant.ts';

export const fleetMutants: readonly FleetMutant[] = [
  ...acknowledgmentMutants,
  ...leadershipMutants,
  ...logMutants,
  ...journalMutants,
  ...producerMutants,
  ...deletionMutants,
  ...transactionMutants,
  ...groupMutants,
  ...exactlyOnceMutants,
  ...programMutants,
  ...operationMutants,
  ...illnessMutants,
];
