/** How a broker starts and stops, alone or in `fleetmq server`. It has started once it is registered and in service. */
import { defaultListenerLimits } from '@fleetmq/rpc';
import { checkOpenFiles, type ServiceDefinition } from '@fleetmq/shared/node';
import { type Broker, createBroker } from './broker.ts';
import { brokerSchema } from './config.ts';
import { checkSettings } from './settings-check.ts';

export type { Broker };

/**
 * Time to end open calls and close possibly thousands of logs. A log that is not closed cleanly needs crash recovery.
 * The backup's last upload may take half of it.
 */
const closeMs = 60_000;

export const brokerService: ServiceDefinition<typeof brokerSchema, Broker> = {
  name: 'broker',
  schema: brokerSchema,
  check: checkSettings,
  logLevel: (config) => config.log.level,
  stopDeadlineMs: (config) =>
    config.broker['drain-ms'] + Math.max(closeMs, (config.backup?.['shutdown-ms'] ?? 0) + closeMs / 2),
  async start(config, context) {
    const { logger, stopping, fail, localLanes, localControllerId, dataLoss, memoryBudget } = context;
    const { partitions, 'open-segments': openSegments } = config.limits;
    await checkOpenFiles(openSegments + partitions + defaultListenerLimits.connectionsMax, logger);
    return await createBroker(config, {
      logger,
      stopping,
      localLanes,
      localControllerId,
      dataLoss,
      memoryBudget,
      listServerDirectory: context.listServerDirectory,
      onFatal: (error) => fail('the broker hit an unrecoverable error', error),
      onSecuredData: (error) => fail(error.message, error, { needsOperator: true }),
      onLastUploadFailed: () => {
        process.exitCode = 1;
      },
    });
  },
  describe: ({ listeners }, config) => ({ id: config.node.id, listeners }),
};
