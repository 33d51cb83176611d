/** Runs a broker in its own process until it is told to stop. */
import { runService } from '@fleetmq/shared/node';
import { brokerService } from './service.ts';

await runService(brokerService);
