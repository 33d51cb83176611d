/** How a controller starts and stops, alone or in `fleetmq server`. It has started once its listeners are open. */
import type { ServiceDefinition } from '@fleetmq/shared/node';
import { controllerSchema } from './config.ts';
import { type Controller, createController } from './controller.ts';
import { recoverQuorum } from './recover.ts';
import { checkSettings } from './settings-check.ts';

export type { Controller };

export const controllerService: ServiceDefinition<typeof controllerSchema, Controller> = {
  name: 'controller',
  schema: controllerSchema,
  check: checkSettings,
  logLevel: (config) => config.log.level,
  async start(config, { logger, fail, dataLoss, isBrokerRunning, server }) {
    if (config.quorum.recover) {
      await recoverQuorum(config, logger, { isServer: server !== undefined });
      return undefined;
    }
    return await createController(config, {
      logger,
      dataLoss,
      isBrokerRunning,
      server,
      onStaleDirectory: (error) => fail(error.message, error, { needsOperator: true }),
      onNeedsConsent: (error) => fail(error.message, error, { needsOperator: true }),
      onFatal: (error) => fail('the Raft log or the state machine failed', error),
    });
  },
  describe: ({ listeners }, config) => ({ id: config.node.id, listeners }),
};
