/** Runs a broker until it is told to stop. Prints one JSON line on stdout when it is registered and its listeners are open. */
import { checkOpenFiles, defaultListenerLimits, runService } from '@fleetmq/shared/runtime';
import { createBroker } from './broker.ts';
import { brokerSchema } from './config.ts';

/** Time to end open calls and close possibly thousands of logs. A log that is not closed cleanly needs crash recovery. */
const closeMs = 60_000;

await runService({
  name: 'broker',
  schema: brokerSchema,
  logLevel: (config) => config.log.level,
  stopDeadlineMs: (config) => config.broker['drain-ms'] + closeMs,
  start: async (config, { logger, stopping, fail }) => {
    const { partitions, 'open-segments': openSegments } = config.limits;
    await checkOpenFiles(openSegments + partitions + defaultListenerLimits.connectionsMax, logger);
    const broker = await createBroker(config, {
      logger,
      stopping,
      onFatal: (error) => fail('the broker hit an unrecoverable error', error),
    });
    const { listeners } = broker;
    const line = { ready: true, role: 'broker', id: config.node.id, pid: process.pid, listeners };
    process.stdout.write(`${JSON.stringify(line)}\n`);
    return broker;
  },
});
