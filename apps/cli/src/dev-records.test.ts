import assert from 'node:assert/strict';
import * as fs from 'node:fs';
import * as path from 'node:path';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { connect } from '@fleetmq/client/node';
import { run } from './program.ts';
import { startDevFleet } from './testing/dev-fleet.ts';
import { testTerminal } from './testing/terminal.ts';

const { folder, ready, execute, succeed, stop } = await startDevFleet();
after(stop);

test('what was delivered before a line that is no record is told', async () => {
  await succeed(['topic', 'create', 'halfway', '-p', '1']);
  const terminal = testTerminal({
    env: { FLEETMQ_URL: ready.gateway.url },
    stdin: Readable.from([Buffer.from('a:1\nb:2\n'), Buffer.from('nothing\n')]),
  });
  assert.equal(await run(terminal, ['produce', 'halfway', '-K', ':', '-o', 'json']), 2);
  assert.deepEqual(JSON.parse(terminal.out()), [{ partition: 0, records: 2, first: 0, last: 1 }]);
  assert.match(terminal.err(), /^2 records to halfway in .*\n.*a line has no separator/);
});

test('lines, keys, files and NDJSON go in and come out', async () => {
  await succeed(['topic', 'create', 'b', '-p', '1']);
  await succeed(['produce', 'b'], 'one\ntwo\n');
  await succeed(['produce', 'b', '-K', ':', '-H', 'h=x', '-z', 'lz4'], 'k:three\nk:\n');
  const ndjson = await succeed(['consume', 'b', '--from', 'earliest', '--until', 'end', '-o', 'ndjson']);
  assert.deepEqual(
    ndjson
      .trim()
      .split('\n')
      .map((line) => {
        const { offset, key, value, headers } = JSON.parse(line);
        return { offset, key, value, headers };
      }),
    [
      { offset: 0, key: null, value: 'one', headers: undefined },
      { offset: 1, key: null, value: 'two', headers: undefined },
      { offset: 2, key: 'k', value: 'three', headers: [['h', 'x']] },
      { offset: 3, key: 'k', value: '', headers: [['h', 'x']] },
    ],
  );
  assert.match(await succeed(['produce', 'b', '--ndjson', '-o', 'table'], ndjson), / +0 +4 +4 +7\n/);
  assert.equal(
    await succeed(['consume', 'b', '--from', '-4', '--until', 'end', '-f', '%o:%k=%s\\n']),
    '4:=one\n5:=two\n6:k=three\n7:k=\n',
  );
  assert.equal(
    await succeed(['consume', 'b', '--from', '0', '-n', '1', '-p', '0', '--brokers', ready.brokers[0]?.client ?? '']),
    'one\n',
  );
  const file = path.join(folder, 'lines');
  fs.writeFileSync(file, Array.from({ length: 20_000 }, (_, n) => `line ${n}\n`).join(''));
  const produced = await execute(['produce', 'b', '-f', file, '-o', 'json', '--acks', 'majority']);
  assert.deepEqual(JSON.parse(produced.out), [{ partition: 0, records: 20_000, first: 8, last: 20_007 }]);
  assert.match(produced.err, /^20000 records to b in /);
  assert.equal(await succeed(['consume', 'b', '--from', '20007', '-n', '1']), 'line 19999\n');
});

test('records without a key go to all partitions, a batch to each in turn', async () => {
  await succeed(['topic', 'create', 'spread', '-p', '3', '-r', '1']);
  const lines = `${'x'.repeat(1_000)}\n`.repeat(12_000);
  const parts: { records: number }[] = JSON.parse(await succeed(['produce', 'spread', '-o', 'json'], lines));
  assert.equal(parts.length, 3);
  assert.equal(
    parts.reduce((sum, { records }) => sum + records, 0),
    12_000,
  );
  await succeed(['topic', 'delete', 'spread', '--yes']);
});

test('members of a group go on where it has come to; a group without members is deleted', async () => {
  await succeed(['topic', 'create', 'shared', '-p', '2']);
  await succeed(['produce', 'shared'], 'one\ntwo\nthree\n');
  const consume = (...rest: string[]) => succeed(['consume', 'shared', '-g', 'readers', '--from', 'earliest', ...rest]);
  const first = await consume('-n', '1');
  const rest = await consume('--until', 'end');
  assert.deepEqual(`${first}${rest}`.trim().split('\n').sort(), ['one', 'three', 'two']);
  assert.equal(await consume('--until', 'end'), '');
  assert.equal((await execute(['consume', 'shared', '-g', 'readers', '-p', '0'])).code, 2);

  assert.match(await succeed(['group', 'list']), /^readers +empty +0$/m);
  assert.match(await succeed(['group', 'describe', 'readers']), /^group readers {2}empty {2}lag 0\n/);
  assert.equal(JSON.parse(await succeed(['group', 'seek', 'readers', '--to', 'earliest', '-o', 'json'])).length, 2);
  assert.match(await succeed(['group', 'describe', 'readers']), /^group readers {2}empty {2}lag 3\n/);
  const again = await succeed(['consume', '/^shar/', '-g', 'readers', '--until', 'end']);
  assert.equal(again.trim().split('\n').length, 3);
  assert.equal((await execute(['consume', '/^shar/', '--until', 'end'])).code, 2);

  assert.equal(
    await succeed(['group', 'delete', 'readers', '--yes', '-o', 'json'])
      .then(JSON.parse)
      .then(({ deleted }) => deleted),
    true,
  );
  const gone = await execute(['group', 'delete', 'readers', '--yes']);
  assert.deepEqual([gone.code, /^error GROUP_NOT_FOUND/.test(gone.err)], [1, true]);
  await succeed(['topic', 'delete', 'shared', '--yes']);
});

test('a group that has partitions and no offsets is not said to have read them', async () => {
  await succeed(['topic', 'create', 'unread', '-p', '1']);
  await succeed(['produce', 'unread'], 'one\ntwo\n');
  const joined = await fetch(`${ready.gateway.url}/rustmq.client.ConsumerService/JoinGroup`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', 'connect-protocol-version': '1' },
    body: JSON.stringify({ groupId: 'idle', topics: ['unread'] }),
  });
  assert.equal(joined.status, 200);
  const text = await succeed(['group', 'describe', 'idle']);
  assert.match(text, /^group idle {2}stable {2}lag not known\n/);
  assert.match(text, /^unread +0 +- +2 +-$/m);
  const { lags, withoutOffset } = JSON.parse(await succeed(['group', 'describe', 'idle', '-o', 'json']));
  assert.deepEqual([lags, withoutOffset], [[], [{ topic: 'unread', partition: 0, highWatermark: '2' }]]);
});

test('a follower of the end is stopped by Ctrl-C, with exit code 0', async () => {
  await succeed(['topic', 'create', 'c', '--if-not-exists']);
  const terminal = testTerminal({ env: { FLEETMQ_URL: ready.gateway.url } });
  const running = run(terminal, ['consume', 'c', '--from', 'earliest']);
  await succeed(['produce', 'c'], 'x\n');
  while (terminal.out() !== 'x\n') await new Promise((resolve) => setImmediate(resolve));
  terminal.interrupt();
  assert.equal(await running, 0);
  assert.match(terminal.err(), /^1 records$/m);
});

test('transactions: what hangs is listed, described and aborted', async () => {
  await succeed(['topic', 'create', 'hanging']);
  await using client = await connect({ url: ready.gateway.url });
  await using producer = client.transactionalProducer({ transactionalId: 'billing' });
  const work = producer.transaction(async (transaction) => {
    await transaction.send('hanging', 'a');
    const [found] = JSON.parse(await succeed(['txn', 'list', '--open', '-o', 'json']));
    assert.deepEqual([found.transactionalId, found.state], ['billing', 'open']);
    assert.match(await succeed(['txn', 'list']), /TRANSACTIONAL ID +STATE.*\n *billing +open/);
    assert.match(await succeed(['txn', 'describe', 'billing']), /^billing: open for .*\n {2}hanging-0\n$/);
    assert.equal(await succeed(['txn', 'abort', 'billing', '--yes']), 'the transaction of billing is aborted\n');
  });
  await assert.rejects(work, { code: 'TRANSACTION_ABORTED' });
  assert.deepEqual(JSON.parse(await succeed(['txn', 'list', '--open', '-o', 'json'])), []);
  const unknown = await execute(['txn', 'describe', 'nobody']);
  assert.deepEqual(
    [unknown.code, /no transactional id "nobody".*\n {2}try: fleetmq txn list/.test(unknown.err)],
    [1, true],
  );
});
