/** Runs a controller in its own process until it is told to stop. */
import { runService } from '@fleetmq/shared/node';
import { controllerService } from './service.ts';

await runService(controllerService);
