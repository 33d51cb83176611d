/** The options that name operations and resources, for `fleetmq acl` and `fleetmq token create`. */
import { type Command, Option } from 'commander';
import { collectOperations, collectResources, collectTypedResource, operations } from '../arguments/permissions.ts';
import { partitionsOption, repeatable } from './options.ts';

/** Adds the options of `PermissionOptions`. */
export function permissionOptions(command: Command): Command {
  const operation = new Option(
    '--operation <list>',
    `these operations on each resource: ${operations.join(', ').toLowerCase()}`,
  );
  return command
    .optionsGroup('Resources:')
    .option(
      '-t, --topic <list>',
      "topic names, separated by commas; 'NAME*' is a prefix, and '*' is every name (repeatable)",
      repeatable(collectResources('topic')),
    )
    .addOption(partitionsOption('limit read and write on the topics to these partitions, such as 0-3,7'))
    .option(
      '-g, --group <list>',
      'consumer groups, written like topics (repeatable)',
      repeatable(collectResources('group')),
    )
    .option(
      '--transactional-id <list>',
      'transactional ids, written like topics (repeatable)',
      repeatable(collectResources('transactional_id')),
    )
    .option('--cluster', 'the cluster itself, for administration')
    .option(
      '--resource <type:name>',
      'one resource of any type, such as user:alice or token:alice; the name can contain commas (repeatable)',
      repeatable(collectTypedResource),
    )
    .optionsGroup('Operations:')
    .option(
      '--producer',
      "write on the topics and transactional ids; unlike Kafka's shortcut, it does not include create",
    )
    .option('--consumer', 'read on the topics and groups')
    .addOption(operation.argParser(repeatable(collectOperations)).conflicts(['producer', 'consumer']))
    .optionsGroup('Options:');
}
