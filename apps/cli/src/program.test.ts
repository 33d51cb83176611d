import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { createProgram, everyCommand } from './program.ts';
import { closedAddress } from './testing/sockets.ts';
import { execute, testTerminal } from './testing/terminal.ts';

const pathOf = (command) => (command.parent ? [...pathOf(command.parent), command.name()] : []);
const commands = everyCommand(createProgram(testTerminal())).filter(
  (each) => each.commands.length === 0 && each.summary(),
);

test('help and version succeed', async () => {
  const help = await execute(['--help']);
  assert.equal(help.code, 0);
  for (const command of commands) assert.match(help.out, new RegExp(`^ {2}${pathOf(command)[0]} `, 'm'));
  for (const args of [['--version'], ['topic', 'list', '--version']])
    assert.match((await execute(args)).out, /^\d+\.\d+\.\d+\n$/);
});

test('every command has examples, and every example parses', async () => {
  const parsed = new Error('parsed');
  for (const command of commands) {
    const [, text] = (await execute([...pathOf(command), '--help'])).out.split('Examples:\n');
    assert.ok(text?.includes(`fleetmq ${pathOf(command).join(' ')}`), pathOf(command).join(' '));
    for (const [, example] of text.matchAll(/fleetmq ([^|)\n]+)/g)) {
      const program = createProgram(testTerminal()).hook('preAction', () => Promise.reject(parsed));
      for (const each of everyCommand(program)) each.exitOverride();
      const args = example.match(/'[^']*'|\S+/g).map((word) => word.replaceAll("'", ''));
      await assert.rejects(program.parseAsync(args, { from: 'user' }), parsed, example);
    }
  }
});

test('help fits 80 columns, except for its examples, and shows no Markdown links', async () => {
  for (const command of everyCommand(createProgram(testTerminal()))) {
    const [text] = (await execute([...pathOf(command), '--help'])).out.split('Examples:\n');
    const faulty = text.split('\n').filter((line) => line.length > 80 || line.includes(']('));
    assert.deepEqual(faulty, [], pathOf(command).join(' '));
  }
});

test("a command's help has its description and the pages that it links to, and the list has only its summary", async () => {
  const { out } = await execute(['topic', 'erase', '--help']);
  assert.match(out, /\n\nErase one record.*\.\n\nSee Erasing\.\n\n.*\n {2}reference\/topics\.html#erasing\n/);
  assert.doesNotMatch((await execute(['topic', '--help'])).out, /See Erasing/);
});

test('a usage error exits with code 2 and names the value', async () => {
  const cases = [
    ['topic creat', /Did you mean create/],
    ['topic create', /missing required argument/],
    ['topic create t u', /too many arguments/],
    ['topic create t -p 0', /'0' is invalid.*at least 1/],
    ['topic list --timeout 1y', /--timeout.*invalid duration "1y"/],
    ['consume t --from yesterday', /invalid position "yesterday"/],
    ['consume t --nope', /unknown option/],
    ['consume t -o yaml', /'yaml' is invalid.*text, ndjson, json/],
    ['consume /t/', /needs --group/],
    ['produce t --encoding ebcdic', /unknown encoding "ebcdic"/],
    ['controller add nowhere', /invalid address "nowhere"/],
    ['controller remove x', /'x' is invalid/],
    ['partition move t --to 1,x', /invalid number "x"/],
    ['partition move t --to 1,1', /names a broker twice/],
    ['cluster alter', /give --config or --remove/],
    ['cluster health --watch --max-wait 1s', /--max-wait has no effect without --exit-when-healthy/],
    ['cluster servers --max-wait 1s', /--max-wait has no effect without --wait/],
    ['cluster upgrade --yes --feature a=x', /invalid number "x"/],
    ['login --password secret', /unknown option '--password'/],
    ['user create a', /no terminal to ask for the new password.*\n.*--new-password-file/],
    ['acl grant a --topic t', /give --producer, --consumer or --operation/],
    ['acl grant a --operation read', /give --topic, --group/],
    ['acl grant a --consumer --group g', /--consumer needs --topic/],
    ['acl grant a --operation produce --topic t', /invalid operation "produce"/],
    ['acl grant a --producer --topic a*b', /invalid name "a\*b"/],
    ['acl grant a --producer --topic file1 file2', /too many arguments/],
    ['acl grant group:a --producer --topic t', /invalid principal "group:a"/],
    ['acl grant a --producer --topic t --host db.example', /invalid host "db.example"/],
    ['quota set a --produce 0', /at least 1/],
    ['quota set a', /give --produce/],
    ['dev --brokers 0', /at least 1/],
    ['server --role proxy', /controller, broker, gateway/],
    ...['topic delete t', 'group delete g', 'txn abort x', 'broker remove 3', 'partition cancel r', 'cluster upgrade']
      .concat('user delete a', 'acl revoke a', 'acl deny a --operation all --cluster', 'quota delete a')
      .concat('controller remove 3', 'controller replace 3 h:1')
      .map((line) => [line, /no terminal to ask on: give --yes/]),
  ];
  for (const [line, pattern] of cases) {
    const { code, err } = await execute(line.split(' '));
    assert.match(err, pattern, line);
    assert.equal(code, 2, line);
  }
});

test('an option that would be ignored is refused by name', async () => {
  const cases = {
    'produce t -f a -f b': '--file',
    'produce t -k x -K :': '--key-separator',
    'produce t --ndjson -k x': '--ndjson',
    'produce t --ndjson --raw': '--raw',
    'produce t --raw --encoding latin1': '--encoding',
    'produce t --json-values -K :': '--json-values',
    'produce t --ndjson --keep-blank-lines': '--keep-blank-lines',
    'consume t -p 0 -g g': '--group',
    'consume t -g g --from -5': '--from',
    'consume t -g g --until 5': '--until',
    'consume t --from 9 --until 5': '--from is after --until',
    'consume t -f %s -o ndjson': '--format',
    'consume t --raw -o ndjson': '--raw',
    'topic list --url a:// --brokers b://': '--brokers',
    'topic list --url a:// --url b://': '--url',
    'topic create t -c a=1 -c a=2': 'a is given twice',
    'topic alter t -c a=1 --remove a': 'a is both set and removed',
    'group describe g --interval 1s': '--interval',
    'group seek g --to 0 -p 1': '--partition',
    'cluster health --interval 1s': '--interval',
    'broker drain 1 --throttle 1M': '--throttle',
    'broker drain 1 --move-replicas --cancel': '--cancel',
    'partition move t --to 1 -r 2': '--replication-factor',
    'produce t --user a --password-file -': 'stdin cannot hold both',
    'acl grant a --producer --topic t --group g': '--producer does not apply to group g',
    'acl grant a --producer --topic t --operation read': '--operation',
    'acl check a --operation read --topic t*': 'cannot check topic t*',
    'quota set a --default --produce 1MiB': '--default',
    'user create a --generate-password --new-password-file f': '--generate-password',
    'topic list --password-file f': '--user',
    'topic list --tls-cert f': '--tls-key',
    'logout --token-file f': 'takes no credentials',
    'dev --port 99999 --free-ports': '--free-ports',
  };
  for (const [line, name] of Object.entries(cases)) {
    const { code, err } = await execute(line.split(' '));
    assert.deepEqual([code, err.includes(name)], [2, true], `${line}: ${err}`);
  }
});

test('usage errors are JSON if the output is', async () => {
  const cases = [
    ['topic create -o json', /missing required argument 'topic'/],
    ['topic list --nope -ojson', /unknown option '--nope'/],
    ['topic create t -p 0 --output=ndjson', /at least 1/],
    ['topic delete t -ojson', /give --yes/],
  ];
  for (const [line, pattern] of cases) {
    const { code, out, err } = await execute(line.split(' '));
    const { error } = JSON.parse(err);
    assert.deepEqual([code, out, error.code], [2, '', 'USAGE'], line);
    assert.match(error.message, pattern);
  }
});

test('output that cannot be written is a failure, unless the reader closed the pipe', async () => {
  const failing = (code) =>
    new Writable({ write: (_, __, done) => done(Object.assign(new Error(code), { code, syscall: 'write' })) });
  const full = await execute(['--help'], { stdout: failing('ENOSPC') });
  assert.deepEqual([full.code, /^error ENOSPC: cannot write the output/.test(full.err)], [1, true]);
  assert.deepEqual(await execute(['--help'], { stdout: failing('EPIPE') }), { code: 0, out: '', err: '' });
});

test('an unreachable cluster exits with code 3, and --url overrides the environment', async () => {
  const [url, other] = [await closedAddress(), await closedAddress()];
  const text = await execute(['topic', 'list', '--timeout', '200ms'], { url });
  assert.equal(text.code, 3);
  assert.match(text.err, new RegExp(`^error NOT_AVAILABLE: cannot reach ${url}.*\n {2}try: fleetmq server`));
  const json = await execute(['cluster', 'describe', '-o', 'json', '--timeout', '200ms', '--url', other], { url });
  assert.deepEqual([json.out, JSON.parse(json.err).error.message.includes(other)], ['', true]);
});

test('--exit-when-healthy waits the whole timeout for a gateway, and says so on a terminal', async () => {
  const startedMs = performance.now();
  const args = ['cluster', 'health', '--exit-when-healthy', '--timeout', '6s'];
  const { code, err } = await execute(args, { url: await closedAddress(), isTty: true });
  assert.equal(code, 3);
  assert.match(err, /^waiting for a response from 127\.0\.0\.1:\d+\nerror /);
  // Other commands give up after 5 s.
  assert.ok(performance.now() - startedMs > 5_200);
});

test('the bash script completes a command line', async () => {
  const main = fileURLToPath(new URL('./main.ts', import.meta.url));
  const script = `fleetmq() { "${process.execPath}" "${main}" "$@"; }
    ${(await execute(['completion', 'bash'])).out}
    COMP_LINE='fleetmq group de --quiet' COMP_POINT=16; _fleetmq; echo "\${COMPREPLY[*]}"`;
  assert.equal(execFileSync('bash', ['-c', script], { encoding: 'utf8' }), 'describe delete delete-offsets\n');
});

function dataDirectory(t, ...nodes) {
  const directory = mkdtempSync(join(tmpdir(), 'fleetmq-dev-'));
  t.after(() => rmSync(directory, { recursive: true, force: true }));
  for (const node of nodes) mkdirSync(join(directory, node));
  return directory;
}

test('dev gives up after --timeout', async (t) => {
  const { code, err } = await execute(['dev', '--data', dataDirectory(t), '--free-ports', '--timeout', '10ms']);
  assert.equal(code, 3);
  assert.match(err, /^error TIMEOUT: .* was not ready after 10 ms/);
});

test('dev refuses a data directory with other controllers or more brokers', async (t) => {
  const args = ['dev', '--free-ports', '--data', dataDirectory(t, 'controller-1', 'broker-1', 'broker-4')];
  assert.match((await execute(args)).err, /^error INVALID_CONFIG: controllers is 3, but the cluster in .* has 1: /);
  const { code, err } = await execute([...args, '--controllers', '1']);
  assert.equal(code, 2);
  assert.match(err, /^error INVALID_CONFIG: brokers is 3, but the cluster in .* has 4: /);
});

test('a data directory that cannot be created is reported without a stack trace', async () => {
  const { code, err } = await execute(['dev', '--data', join(fileURLToPath(import.meta.url), 'data'), '--free-ports']);
  assert.equal(code, 1);
  assert.match(err, /^error ENOTDIR: .*\n {2}try: check the path and its permissions\n$/);
});
