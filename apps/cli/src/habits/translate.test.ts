import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { createProgram, everyCommand } from '../program.ts';
import { execute, testTerminal } from '../testing/terminal.ts';
import { commandHabits, optionHabits } from './table.ts';
import { translateHabits } from './translate.ts';

const translate = (line) => translateHabits(createProgram(testTerminal()), line.split(' '));

/** Returns what the command's action would receive. */
async function parse(words) {
  const parsed = new Error('parsed');
  let found: unknown;
  const program = createProgram(testTerminal()).hook('preAction', (_, command) => {
    found = [command.parent.name(), command.name(), command.processedArgs, command.opts()];
    throw parsed;
  });
  for (const each of everyCommand(program)) each.exitOverride();
  await assert.rejects(program.parseAsync(words, { from: 'user' }), parsed, words.join(' '));
  return found;
}

test('a spelling of another tool parses like our own', async () => {
  const cases = {
    status: 'cluster health',
    'cluster info -b h:1': 'cluster describe --url h:1',
    'server start --port 1 --log.level debug': 'server --port 1 --log.level debug',
    'topics ls -i --format json': 'topic list --internal -o json',
    'topics --bootstrap-server h:1 --list --exclude-internal': 'topic list --url h:1',
    'topic --topic t --create --partitions 3 --replication-factor 1': 'topic create t -p 3 -r 1',
    'topic create t --replicas 2 --topic-config a=1': 'topic create t -r 2 -c a=1',
    'topic alter-config t --set a=1 --delete b': 'topic alter t -c a=1 --remove b',
    'topic grow 5 --topic t': 'topic grow t 5',
    'topic describe --topic=-t': 'topic describe -- -t',
    'consumer-groups --describe --group g': 'group describe g',
    'group delete-offsets g --topic t': 'group delete-offsets g t',
    'group --delete-offsets --topic t --group g': 'group delete-offsets g t',
    'topic produce t -k -e -Z': 'produce t -k -e --tombstones',
    'produce -P -b h:1 -tt -K:': 'produce t --url h:1 -K :',
    'topic consume t -n 1': 'consume t --from earliest -n 1',
    'topic consume t --from=latest': 'consume t --from latest',
    'topic consume t --offset end': 'consume t --from latest',
    'consume --topic t --from-beginning --max-messages 2': 'consume t --from earliest -n 2',
    'consume t --offset 5 --partition 0': 'consume t --from 5 -p 0',
    'consume t --offset -5 -e': 'consume t --from -5 --until end',
    'consume t --offset=s@1769850000000': 'consume t --from @1769850000000',
    'consume t --offset @2026-01-31T09:00:00Z': 'consume t --from @2026-01-31T09:00:00Z',
    'consume -Ct t -qec5': 'consume t --from earliest --until end -q -n 5',
    'consume t -G g': 'consume t -g g',
  };
  for (const [theirs, ours] of Object.entries(cases))
    assert.deepEqual(await parse(translate(theirs)), await parse(ours.split(' ')), theirs);
  assert.deepEqual(await execute(['version']), await execute(['--version']));
  assert.deepEqual(await execute(['topic', 'consume', '-J', '--help']), await execute(['consume', '--help']));
});

test('our own spellings, values and names are left alone', () => {
  const lines = [
    'produce status -k --topic -H a=-b',
    'produce t -qk -b',
    'consume -- -e',
    'consume t -f -e --from -5 -o json',
    'topic describe ls',
    'topic create consume -c a=1',
    'group seek g --to 0 -t t',
    'import kafka --bootstrap-server h:1 --topic t --command-config f',
    'load t f --format csv',
    'server --log.level -X --data.folder start',
  ];
  for (const line of lines) assert.equal(translate(line).join(' '), line);
});

test('a spelling that means something else is refused with our equivalent', async () => {
  const cases = {
    '-b h:1 -C -t t': 'fleetmq consume TOPIC --from earliest',
    '--url h:1 topic list': 'after the command',
    'consume t -o beginning': 'try: --from earliest\n',
    'topic consume t -o :end': 'try: --from earliest --until end\n',
    'consume t -o-5': 'try: --from -5\n',
    'consume t -o e@1769850000000': '--until @1769850000000',
    'consume t --offset 3:9': 'try: --from 3 --until 9\n',
    'consume t --offset +3': 'absolute offset',
    'consume t --offset stored': '--group',
    'consume t --offset soon': 'expected earliest, latest',
    'consume t --offset': '--offset needs a value',
    'consume --topic --from-beginning': '--topic needs a value',
    'consume --topic a --topic b': 'takes one value',
    'consume a --topic b': 'too many arguments',
    'consume t --from-beginning --offset 5': 'takes one value',
    'consume t --from-beginning=false': 'takes no value',
    'consume t -e --nope': "unknown option '--nope'",
    'consume t --property print.key=true': '--format',
    'consume t -f %v': '%s, which is the value',
    'produce t --property parse.key=true': '--key-separator',
    'topic produce t -f %k,%v': '--key-separator',
    'topic describe t -p': 'always shown',
    'queue retry q --all': '--dead',
    'acl grant ann --operation create --token shop': '--resource token:NAME',
    'topic --alter --topic t --partitions 5': 'fleetmq topic grow TOPIC TOTAL',
    'topic add-partitions t -n 2': 'fleetmq topic grow TOPIC TOTAL',
    'group --group g --reset-offsets --to-earliest': '--dry-run',
    'group reset g --to-earliest': '--dry-run',
    'topic list -X a=b': '--tls-ca',
    'import kafka -b h:1': '--bootstrap-server for Kafka',
    'server --role controller --port 1': '--listen.internal.port 1',
    'server --port 1 --listen.client.port=2': 'the same setting',
  };
  for (const [line, advice] of Object.entries(cases)) {
    const { code, err } = await execute(line.split(' '));
    assert.deepEqual([code, err.includes(advice)], [2, true], `${line}: ${err}`);
  }
  const { err } = await execute(['topic', 'describe', '--format', 'json']);
  assert.equal(JSON.parse(err).error.code, 'USAGE');
});

test('no row is hidden by an option of ours, and the reference lists every accepted spelling', () => {
  const page = readFileSync(new URL('../../../../docs/reference/cli.md', import.meta.url), 'utf8');
  const section = /## Coming from other tools.*?\n## /s.exec(page)[0];
  const listed = new Set(section.split(/[\s`]+/));
  const commands = everyCommand(createProgram(testTerminal()));
  const nameOf = (command) => `${command.parent?.name()} ${command.name()}`.replace(/^fleetmq /, '');
  for (const { on = [], flags, means } of optionHabits) {
    for (const name of on) {
      const own = commands.find((each) => nameOf(each) === name).options.flatMap(({ short, long }) => [short, long]);
      for (const flag of flags) assert.ok(!own.includes(flag), `${name} ${flag}`);
    }
    if (!('advice' in means)) for (const flag of flags) assert.ok(listed.has(flag), flag);
  }
  for (const { words } of commandHabits.filter(({ means }) => typeof means === 'string'))
    for (const word of words) assert.ok(listed.has(word), word);
});
