/** How a gateway starts and stops, alone or in `fleetmq server`. It has started once it has the cluster's metadata. */

import { checkOpenFiles, type ServiceDefinition } from '@fleetmq/shared/node';
import { gatewaySchema } from './config.ts';
import { createGateway, type Gateway, nodePorts } from './gateway.ts';
import { connectionsMaxOf } from './listeners.ts';
import { checkSettings } from './settings-check.ts';

export const gatewayService: ServiceDefinition<typeof gatewaySchema, Gateway> = {
  name: 'gateway',
  schema: gatewaySchema,
  check: checkSettings,
  logLevel: (config) => config.log.level,
  stopDeadlineMs: (config) => config.limits['drain-ms'] + 5_000,
  async start(
    config,
    { logger, stopping, fail, localLanes, localControllerId, assertWritable, dataLoss, memoryBudget },
  ) {
    await checkOpenFiles(connectionsMaxOf(config), logger);
    const onOtherCluster = (error: unknown): void =>
      fail('the controllers now belong to a different cluster; the gateway must restart', error);
    const gateway = await createGateway(config, {
      ...nodePorts(logger),
      onOtherCluster,
      onSecuredData: (error) => fail(error.message, error, { needsOperator: true }),
      localLanes,
      localControllerId,
      assertWritable,
      dataLoss,
      memoryBudget,
    });
    try {
      if (config.security.mode === 'open')
        logger.warn(
          {},
          'security.mode = open: there is no authentication, so any client that reaches this port has full access',
        );
      else if (config.listen.client.plaintext)
        logger.warn({}, 'listen.client.plaintext = true: only an ingress that terminates TLS should reach this port');
      await gateway.whenReady(stopping);
    } catch (error) {
      await gateway.stop();
      throw error;
    }
    return gateway;
  },
  describe: ({ listeners: { client, kafka, ops } }) => ({
    listeners: {
      client: { host: client.host, port: client.port },
      ...(kafka && { kafka: { host: kafka.host, port: kafka.port } }),
      ops,
    },
  }),
};
