/** Finds the option that the error for an unknown key suggests. It only affects the message. */

/** The names that KafkaJS, other Kafka tools and the client's own results have for its options. */
const foreignNames: ReadonlyMap<string, string> = new Map(
  Object.entries({
    // Connecting
    sasl: 'auth',
    user: 'username',
    requestTimeout: 'timeoutMs',
    // Producing
    timestampMs: 'timestamp',
    createPartitioner: 'partitioner',
    maxInFlightRequests: 'maxInFlight',
    // Consuming
    groupId: 'group',
    fromBeginning: 'from',
    autoCommit: 'commit',
    autoCommitInterval: 'commitIntervalMs',
    partitionAssigners: 'assignor',
    readUncommitted: 'isolation',
    metadataMaxAge: 'discoverMs',
    eachMessage: 'eachRecord',
    partitionsConsumedConcurrently: 'concurrency',
    retries: 'attempts',
    initialRetryTime: 'baseMs',
    maxRetryTime: 'maxMs',
    // Administration
    numPartitions: 'partitions',
    replicaAssignment: 'assignments',
    configEntries: 'config',
    configs: 'config',
    leader: 'leaderId',
    // ACLs and quotas
    permissionType: 'allow',
    permission: 'allow',
    effect: 'allow',
    deny: 'allow',
    resourcePatternType: 'prefixed',
    patternType: 'prefixed',
    hosts: 'host',
    username: 'user',
    principal: 'user',
  }),
);

/** The option among `options` for which `key` may have been meant. */
export function similarName(key: string, options: readonly string[]): string | undefined {
  const foreign = foreignNames.get(key);
  if (foreign !== undefined && options.includes(foreign)) return foreign;
  const letters = key.toLowerCase().replace(/[._-]/g, '');
  const respelled = options.find((option) => option.toLowerCase() === letters);
  return respelled ?? options.find((option) => lacksSuffix(letters, option) || isTypo(letters, option));
}

/** As `linger` is to `lingerMs`, and `ack` to `acks`. */
function lacksSuffix(letters: string, option: string): boolean {
  return letters.length >= 3 && letters === option.replace(/M?s$/, '').toLowerCase();
}

/** Whether a single typo turns the option into `letters`. Fewer kinds of typo count for shorter names. */
function isTypo(letters: string, option: string): boolean {
  const name = option.toLowerCase();
  let at = 0;
  while (at < name.length && letters[at] === name[at]) at++;
  const [typed, meant] = [letters.slice(at), name.slice(at)];
  if (meant.length >= 2 && typed === `${meant[1]}${meant[0]}${meant.slice(2)}`) return name.length >= 3;
  // Another first letter makes another word, as `trackId` and `readers` show.
  if (at === 0 || name.length < 5) return false;
  if (typed === meant.slice(1)) return true;
  // So does a further last letter, as in `partitions`, unless it is doubled.
  if (typed.slice(1) === meant) return meant !== '' || typed === name.at(-1);
  const isInId = option.endsWith('Id') && meant.length <= 2;
  return name.length >= 7 && !isInId && typed.slice(1) === meant.slice(1);
}
