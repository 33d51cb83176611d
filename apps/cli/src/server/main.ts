/** Runs the single-node server until it is told to stop. `fleetmq server` starts this program. */
import { runService } from '@fleetmq/shared/node';
import { serverService } from './service.ts';

await runService(serverService);
