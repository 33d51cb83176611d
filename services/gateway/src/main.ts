/** Runs a gateway in its own process until it is told to stop. */
import { runService } from '@fleetmq/shared/node';
import { gatewayService } from './service.ts';

await runService(gatewayService);
