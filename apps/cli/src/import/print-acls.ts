/** Runs `fleetmq import kafka --print-acls`, which contacts only Kafka. */
import { CommandError, describeFailure } from '../failure.ts';
import { say } from '../output/notices.ts';
import { printOne } from '../output/print.ts';
import { countOf } from '../output/words.ts';
import type { CommonOptions } from '../session.ts';
import type { Terminal } from '../terminal.ts';
import { aclScript, commandOf, translateAcls } from './acl-commands.ts';
import type { ClientConfig } from './client-config.ts';
import { isTransient } from './failures.ts';
import { KafkaConnections, parseAddress } from './kafka-connections.ts';
import { KafkaSource } from './kafka-source.ts';

export async function printAcls(
  terminal: Terminal,
  options: CommonOptions,
  config: ClientConfig,
  servers: readonly string[],
): Promise<void> {
  using connections = new KafkaConnections(config, options.timeout, terminal.interrupted);
  const acls = await new KafkaSource(connections, servers.map(parseAddress)).acls().catch((error: unknown) => {
    if (!isTransient(error)) throw error;
    throw new CommandError({
      ...describeFailure(error),
      advice: 'check --bootstrap-server and the security settings in --command-config',
    });
  });
  const translation = translateAcls(acls);
  const { rules, leftOut, notes } = translation;
  await printOne(terminal, options.output, { commands: rules.map(commandOf), leftOut, notes }, () =>
    aclScript(translation),
  );
  if (acls.length === 0) await say(terminal, options, 'Kafka reports no ACLs');
  if (leftOut.length > 0)
    await say(
      terminal,
      options,
      `warning: ${countOf(leftOut.length, 'ACL')} could not be translated, as the output explains`,
    );
}
