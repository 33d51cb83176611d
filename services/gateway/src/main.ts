/** Runs a gateway in its own process until it is told to stop. */
import '@fleetmq/shared/runtime/base64/internal';
import { runService } from '@fleetmq/shared/node';
import { gatewayService } from './service.ts';

await runService(gatewayService);
