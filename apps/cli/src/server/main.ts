/** Runs the single-node server until it is told to stop. `fleetmq server` starts this program. */
import '@fleetmq/shared/runtime/base64/internal';
import { runService } from '@fleetmq/shared/node';
import { serverService } from './service.ts';

await runService(serverService);
