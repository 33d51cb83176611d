import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as path from 'node:path';
import { after, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { run } from './program.ts';
import { startDevFleet } from './testing/dev-fleet.ts';
import { closedAddress } from './testing/sockets.ts';
import { testTerminal } from './testing/terminal.ts';

const { dev, folder, ready, execute, succeed, stop } = await startDevFleet();
after(stop);

test('the ready line names every process, and the cluster agrees', async () => {
  assert.equal(ready.brokers.length, 2);
  assert.equal(ready.controllers.length, 1);
  assert.equal(ready.data, folder);
  assert.equal(`http://${ready.kafka}`, ready.gateway.url);
  const cluster = JSON.parse(await succeed(['cluster', 'describe', '-o', 'json']));
  assert.deepEqual(
    cluster.brokers.map(({ state }: { state: string }) => state),
    ['BROKER_STATE_ACTIVE', 'BROKER_STATE_ACTIVE'],
  );
  assert.match(await succeed(['cluster', 'describe']), /BROKER +STATE +CLIENTS/);
  assert.match(await succeed(['broker', 'list']), /^BROKER +STATE +CLIENTS.*\n +1 +active .*\n +2 +active .*\n$/);
  const brokers = JSON.parse(await succeed(['broker', 'list', '-o', 'json']));
  assert.deepEqual(brokers, cluster.brokers);
});

test('controllers: status, health, and the operations that a single controller refuses', async () => {
  const [only] = JSON.parse(await succeed(['controller', 'status', '-o', 'json']));
  assert.deepEqual([only.controllerId, only.leader, only.voter], [1, true, true]);
  assert.match(await succeed(['controller', 'status']), /CONTROLLER +ROLE +STATE.*\n +1 +leader +active/);
  assert.match(await succeed(['cluster', 'health', '--exit-when-healthy']), /^healthy: 1 voting controller, led by 1/m);
  assert.equal(JSON.parse(await succeed(['cluster', 'health', '-o', 'ndjson'])).healthy, true);
  const removed = await execute(['controller', 'remove', '1', '--yes']);
  assert.deepEqual([removed.code, /only voter/.test(removed.err)], [1, true]);
  const nobody = await execute(['controller', 'add', await closedAddress()]);
  assert.deepEqual([nobody.code, /no controller is responding at 127.0.0.1:/.test(nobody.err)], [1, true]);
  const alone = await execute(['controller', 'transfer']);
  assert.deepEqual([alone.code, /no other voter/.test(alone.err)], [3, true]);
});

test('a health watch reports when the controllers stop responding and when they recover', async () => {
  const terminal = testTerminal({ url: ready.gateway.url });
  const watching = run(terminal, ['cluster', 'health', '--watch', '--timeout', '5s', '-o', 'ndjson']);
  const ended = watching.then((code) => assert.fail(`the watch ended with ${code}: ${terminal.err()}`));
  ended.catch(() => undefined);
  const reports = (): { healthy: boolean; problems: string[] }[] =>
    terminal
      .out()
      .trimEnd()
      .split('\n')
      .filter(Boolean)
      .map((line) => JSON.parse(line));
  const untilTold = async (count: number): Promise<void> => {
    while (reports().length < count) await Promise.race([setTimeout(50), ended]);
  };
  await untilTold(1);
  const controller = ready.controllers[0]?.pid as number;
  try {
    process.kill(controller, 'SIGSTOP');
    await untilTold(2);
  } finally {
    process.kill(controller, 'SIGCONT');
  }
  await untilTold(3);
  terminal.interrupt();
  assert.equal(await watching, 0);
  assert.deepEqual([reports()[0]?.healthy, reports()[1]?.healthy], [true, false]);
  assert.match(reports()[1]?.problems.join() ?? '', /^the controllers are not responding: /);
});

test('a controller is added, leads, and is removed again', async () => {
  const address = ready.controllers[0]?.internal;
  const entry = fileURLToPath(new URL('../../../services/controller/src/main.ts', import.meta.url));
  const flags = ['--node.id=2', `--data.folder=${path.join(folder, 'joiner')}`, `--quorum.peers=1@${address}`];
  const open = ['--quorum.join=true', '--security.mode=open', '--listen.internal.port=0', '--listen.ops.port=0'];
  const joiner = spawn(process.execPath, [entry, ...flags, ...open, '--log.level=error'], {
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  try {
    const ended = once(joiner, 'exit').then(([code]) => assert.fail(`the joiner ended with ${code}`));
    ended.catch(() => undefined);
    const [line] = await Promise.race([once(joiner.stdout as NodeJS.ReadableStream, 'data'), ended]);
    const { port } = JSON.parse(String(line)).listeners.internal;
    const added = await execute(['controller', 'add', `127.0.0.1:${port}`, '-o', 'json']);
    assert.equal(added.code, 0, added.err);
    assert.match(added.err, /^controller 2 is a learner$/m);
    assert.deepEqual([JSON.parse(added.out).controllerId, JSON.parse(added.out).voter], [2, true]);
    const looks = (await succeed(['cluster', 'health', '--watch', '--exit-when-healthy', '-o', 'ndjson'])).trim();
    assert.equal(JSON.parse(looks.split('\n').at(-1) as string).healthy, true);
    assert.equal(await succeed(['controller', 'transfer', '2']), 'controller 2 leads\n');
    assert.deepEqual(JSON.parse(await succeed(['controller', 'remove', '2', '--yes', '-o', 'json'])), {
      controllerId: 2,
    });
    assert.equal(JSON.parse(await succeed(['controller', 'status', '-o', 'json'])).length, 1);
  } finally {
    joiner.kill('SIGKILL');
    if (joiner.exitCode === null && joiner.signalCode === null) await once(joiner, 'exit');
  }
});

function startThirdBroker(directory: string) {
  const entry = fileURLToPath(new URL('../../../services/broker/src/main.ts', import.meta.url));
  const flags = ['--node.id=3', `--data.folder=${path.join(folder, directory)}`, '--security.mode=open'];
  const ports = ['--listen.client.port=0', '--listen.internal.port=0', '--listen.ops.port=0', '--log.level=error'];
  const quickly = '--broker.drain-ms=500';
  const controllers = `--controllers=${ready.controllers[0]?.internal}`;
  const leaver = spawn(process.execPath, [entry, ...flags, ...ports, quickly, controllers], { stdio: 'ignore' });
  const untilIn = async (state: string): Promise<void> => {
    for (;;) {
      const { brokers } = JSON.parse(await succeed(['cluster', 'describe', '-o', 'json']));
      if (brokers[2]?.state === state) return;
      assert.equal(leaver.exitCode ?? 0, 0);
    }
  };
  return { leaver, untilIn };
}

test('a permanently stopped broker is removed once it holds no replicas', async () => {
  const { leaver, untilIn } = startThirdBroker('leaver');
  const refusal = async (): Promise<string> => {
    const { code, err } = await execute(['broker', 'remove', '3', '--yes']);
    assert.equal(code, 1);
    return err;
  };
  try {
    await untilIn('BROKER_STATE_ACTIVE');
    assert.match(await refusal(), /^error INVALID_REQUEST.* broker 3 is active: stop it first/);
    await succeed(['topic', 'create', 'held', '-r', '3', '-c', 'min.insync.replicas=3']);
    leaver.kill('SIGTERM');
    await untilIn('BROKER_STATE_FENCED');
    const refused = await execute(['produce', 'held', '--timeout', '2s'], 'x\n');
    assert.deepEqual([refused.code, /^error NOT_ENOUGH_REPLICAS/m.test(refused.err)], [3, true], refused.err);
    assert.equal(refused.err.match(/^still trying: NOT_ENOUGH_REPLICAS: /gm)?.length, 1, refused.err);
    assert.match(await succeed(['broker', 'remove', '3', '--dry-run']), /^dry run: this would remove broker 3/);
    assert.match(await refusal(), /^error INVALID_REQUEST.* holds 1 replica: .*fleetmq broker drain 3 --move-replicas/);
    await succeed(['topic', 'delete', 'held', '--yes']);
    assert.match((await execute(['cluster', 'health'])).out, /broker 3 is fenced/);
    assert.equal((await execute(['broker', 'remove', '3'])).code, 2, 'without --yes');
    assert.deepEqual(JSON.parse(await succeed(['broker', 'remove', '3', '--yes', '-o', 'json'])), { brokerId: 3 });
    assert.match(await succeed(['cluster', 'health']), /^healthy/);
    assert.match(await refusal(), /^error BROKER_NOT_FOUND/);
  } finally {
    leaver.kill('SIGKILL');
    if (leaver.exitCode === null && leaver.signalCode === null) await once(leaver, 'exit');
  }
});

test('a drained broker can be removed right after it has stopped, but not while it runs', async () => {
  const { leaver, untilIn } = startThirdBroker('drained');
  try {
    await untilIn('BROKER_STATE_ACTIVE');
    await succeed(['broker', 'drain', '3']);
    await untilIn('BROKER_STATE_DRAINING');
    const refused = await execute(['broker', 'remove', '3', '--yes']);
    assert.equal(refused.code, 1);
    assert.match(
      refused.err,
      /^waiting for the session.*\nerror INVALID_REQUEST.* broker 3 is draining: stop it first/,
    );
    leaver.kill('SIGKILL');
    assert.equal(await succeed(['broker', 'remove', '3', '--yes']), 'removed broker 3\n');
  } finally {
    leaver.kill('SIGKILL');
    if (leaver.exitCode === null && leaver.signalCode === null) await once(leaver, 'exit');
  }
});

test('replicas are reassigned, brokers are drained, and feature levels are listed', async () => {
  await succeed(['topic', 'create', 'moving', '-p', '2', '-r', '1']);
  await succeed(['produce', 'moving'], 'one\ntwo\nthree\n');
  const replicasOf = async (): Promise<number[][]> =>
    JSON.parse(await succeed(['topic', 'describe', 'moving', '-o', 'json'])).topic.partitions.map(
      ({ replicas }: { replicas: number[] }) => replicas,
    );
  const plan = JSON.parse(await succeed(['partition', 'move', 'moving', '-r', '2', '--dry-run', '-o', 'json']));
  assert.deepEqual([plan.reassignmentId, plan.moves.length], ['', 2]);
  assert.deepEqual((await replicasOf()).flat().length, 2);
  const moved = await execute(['partition', 'move', 'moving', '-r', '2', '--throttle', '10M']);
  assert.equal(moved.code, 0, moved.err);
  assert.match(moved.out, /TOPIC +PARTITION +FROM +TO\n/);
  assert.match(moved.err, /^2 partitions moved$/m);
  assert.deepEqual(
    (await replicasOf()).map((each) => [...each].sort()),
    [
      [1, 2],
      [1, 2],
    ],
  );
  const steps = (await succeed(['partition', 'move', 'moving', '-p', '0', '--to', '2', '-o', 'ndjson']))
    .trim()
    .split('\n');
  const [begun, ...rest] = steps.map((line) => JSON.parse(line));
  assert.deepEqual([begun.moves.length, rest.at(-1).reassignmentId], [1, begun.reassignmentId]);
  assert.deepEqual([rest.at(-1).donePartitions, typeof rest.at(-1).endTime], [1, 'string']);
  const whole = JSON.parse(await succeed(['partition', 'move', 'moving', '-p', '0-1', '--to', '2', '-o', 'json']));
  assert.deepEqual([whole.moves.length, whole.progress.donePartitions], [1, 1]);
  assert.deepEqual(await replicasOf(), [[2], [2]]);
  const attached = await execute(['partition', 'attach', whole.reassignmentId]);
  assert.deepEqual([attached.code, attached.err], [0, '1 partition moved\n']);
  assert.match((await execute(['partition', 'attach', 'none'])).err, /^error REASSIGNMENT_NOT_FOUND/);
  const unbounded = await execute(['partition', 'move', 'moving', '--to', '2', '--throttle', '0']);
  assert.deepEqual([unbounded.code, /invalid throttle "0"/.test(unbounded.err)], [2, true]);
  assert.match(await succeed(['partition', 'move', 'moving', '--to', '2']), /^nothing has to move$/m);
  const read = await succeed(['consume', 'moving', '--from', 'earliest', '--until', 'end']);
  assert.deepEqual(read.trim().split('\n').sort(), ['one', 'three', 'two']);

  assert.equal(await succeed(['broker', 'drain', '2', '--move-replicas']), 'broker 2 holds no replicas\n');
  assert.deepEqual(await replicasOf(), [[1], [1]]);
  assert.equal(await succeed(['broker', 'drain', '2', '--cancel']), 'broker 2 can lead partitions again\n');
  const moves = JSON.parse(await succeed(['partition', 'moves', '-o', 'json']));
  assert.deepEqual([moves.progress.length, moves.reassignments], [4, []]);
  assert.equal(moves.progress[0].bytesPerSecondMax, `${10 * 2 ** 20}`);
  assert.match(
    await succeed(['partition', 'moves']),
    /REASSIGNMENT +STATE.*\n[0-9a-f]{32} +ended +2 +2 +0 .*10 MiB\/s\n/,
  );
  const gone = await execute(['partition', 'cancel', 'none', '--yes']);
  assert.deepEqual([gone.code, /^error REASSIGNMENT_NOT_FOUND/.test(gone.err)], [1, true]);

  const [feature] = JSON.parse(await succeed(['cluster', 'features', '-o', 'json']));
  assert.equal(feature.level, feature.supportedLevel);
  assert.match(await succeed(['cluster', 'upgrade', '--dry-run']), /metadata\.version/);
  await succeed(['topic', 'delete', 'moving', '--yes']);
});

test('partition leadership is transferred to a broker, and back to the preferred leaders', async () => {
  await succeed(['topic', 'create', 'led', '-p', '2', '-r', '2']);
  const partitions = async (): Promise<{ partition: number; leaderId: number; replicas: number[] }[]> =>
    JSON.parse(await succeed(['topic', 'describe', 'led', '-o', 'json'])).topic.partitions;
  const [first] = await partitions();
  const [preferred, other] = first?.replicas ?? [];
  const handed = await execute(['partition', 'lead', 'led', '-p', '0', '--to', `${other}`, '-o', 'json']);
  assert.deepEqual([handed.code, handed.err], [0, '1 of 1 partition changed leader\n']);
  assert.deepEqual(
    JSON.parse(handed.out).map((each: { oldLeaderId: number; leaderId: number }) => [each.oldLeaderId, each.leaderId]),
    [[preferred, other]],
  );
  assert.equal((await partitions())[0]?.leaderId, other);
  assert.match(await succeed(['partition', 'lead']), /led +0 +\d +\d\n/);
  assert.equal((await partitions())[0]?.leaderId, preferred);
  const nobody = await execute(['partition', 'lead', 'led', '--to', '9']);
  assert.deepEqual([nobody.code, /broker 9 is not a replica of led/.test(nobody.out)], [1, true]);
  assert.equal((await execute(['partition', 'lead', '--to', '1'])).code, 2);
  assert.equal((await execute(['partition', 'lead', 'led', '--to', '1', '--unsafe-lose-records'])).code, 2);
  await succeed(['topic', 'delete', 'led', '--yes']);
});

test('topics: create, list, describe, delete', async () => {
  assert.match(
    await succeed(['topic', 'create', 'a', '-p', '3', '-c', 'retention.ms=60000']),
    /topic a: 3 partitions, 2 replicas/,
  );
  const again = await execute(['topic', 'create', 'a']);
  assert.deepEqual([again.code, /^error TOPIC_ALREADY_EXISTS/.test(again.err)], [1, true]);
  await succeed(['topic', 'create', 'a', '--if-not-exists']);
  const listed = (await succeed(['topic', 'list', '-o', 'ndjson'])).trim().split('\n');
  assert.equal(listed.map((line) => JSON.parse(line)).find(({ name }) => name === 'a').partitionCount, 3);
  assert.match(await succeed(['topic', 'describe', 'a']), /retention\.ms +60000 +topic/);
  assert.equal((await execute(['topic', 'delete', 'a'])).code, 2, 'without --yes and without a terminal');
  await succeed(['topic', 'delete', 'a', '--yes']);
  const gone = await execute(['topic', 'describe', 'a']);
  assert.deepEqual([gone.code, /^error TOPIC_NOT_FOUND/.test(gone.err)], [1, true]);
});

test('cluster: config, alter', async () => {
  const pick = (text: string, setting: string): unknown =>
    JSON.parse(text).find(({ name }: { name: string }) => name === setting);
  const change = ['cluster', 'alter', '-c', 'retention.ms=3600000'];
  assert.match(await succeed([...change, '--dry-run']), /retention\.ms +3600000 +cluster\n/);
  assert.match(await succeed(['cluster', 'config']), /SETTING +VALUE +SOURCE\n(.*\n)*retention\.ms +\d+ +default\n/);
  await succeed(change);
  const { value, source } = pick(await succeed(['cluster', 'config', '-o', 'json']), 'retention.ms') as never;
  assert.deepEqual([value, source], ['3600000', 'CONFIG_SOURCE_CLUSTER']);
  await succeed(['topic', 'create', 'inheriting']);
  assert.match(await succeed(['topic', 'describe', 'inheriting']), /retention\.ms +3600000 +cluster/);
  assert.match(await succeed(['cluster', 'alter', '--remove', 'retention.ms']), /retention\.ms +\d+ +default\n/);
  const wrong = await execute(['cluster', 'alter', '-c', 'nonsense=1']);
  assert.deepEqual([wrong.code, /INVALID_CONFIG/.test(wrong.err)], [2, true]);
  await succeed(['topic', 'delete', 'inheriting', '--yes']);
});

test('topics: alter, grow, delete-records', async () => {
  await succeed(['topic', 'create', 'changing', '-p', '1', '-r', '1', '-c', 'retention.ms=60000']);
  assert.match(
    await succeed(['topic', 'alter', 'changing', '-c', 'segment.ms=70000', '--remove', 'retention.ms']),
    /retention\.ms +\d+ +default\n(.*\n)*segment\.ms +70000 +topic\n/,
  );
  const wrong = await execute(['topic', 'alter', 'changing', '-c', 'nonsense=1', '--dry-run']);
  assert.deepEqual([wrong.code, /INVALID_CONFIG/.test(wrong.err)], [2, true]);
  const misspelt = await execute(['topic', 'alter', 'changing', '--remove', 'retention.msec']);
  assert.deepEqual([misspelt.code, /there is no setting retention\.msec/.test(misspelt.err)], [2, true]);
  assert.equal((await execute(['topic', 'alter', 'changing'])).code, 2);
  await succeed(['produce', 'changing'], 'one\ntwo\nthree\n');
  assert.equal((await execute(['topic', 'delete-records', 'changing', '--before', '2'])).code, 2, 'without --yes');
  const beyond = await execute(['topic', 'delete-records', 'changing', '--before', '4', '--yes']);
  assert.deepEqual([beyond.code, /^error OFFSET_OUT_OF_RANGE/.test(beyond.err)], [1, true], beyond.out);
  const starts = JSON.parse(
    await succeed(['topic', 'delete-records', 'changing', '--before', '2', '--yes', '-o', 'json']),
  );
  assert.deepEqual(starts, [{ topic: 'changing', partition: 0, offset: 2 }]);
  assert.equal(await succeed(['consume', 'changing', '--from', 'earliest', '--until', 'end']), 'three\n');
  assert.equal((await execute(['topic', 'delete-records', 'changing', '--before=-1', '--yes'])).code, 2);
  assert.match(await succeed(['topic', 'delete-records', 'changing', '--before', 'latest', '--yes']), /\n +0 +3\n/);
  assert.match(await succeed(['topic', 'grow', 'changing', '3']), /\n +2 +\d/);
  const smaller = await execute(['topic', 'grow', 'changing', '2']);
  assert.deepEqual([smaller.code, /INVALID_REQUEST/.test(smaller.err)], [1, true]);
  await succeed(['topic', 'delete', 'changing', '--yes']);
});

test('records are deleted in all partitions or in none', async () => {
  await succeed(['topic', 'create', 'uneven', '-p', '2', '-r', '1']);
  await succeed(['produce', 'uneven', '-p', '0'], 'one\ntwo\n');
  for (const more of [[], ['-p', '0,7']]) {
    const { code, err } = await execute(['topic', 'delete-records', 'uneven', '--before', '2', '--yes', ...more]);
    assert.deepEqual([code, /^error (OFFSET_OUT_OF_RANGE|PARTITION_NOT_FOUND)/.test(err)], [1, true], err);
  }
  assert.equal(await succeed(['consume', 'uneven', '--from', 'earliest', '--until', 'end']), 'one\ntwo\n');
  const deleted = { topic: 'uneven', deleted: true };
  assert.deepEqual(JSON.parse(await succeed(['topic', 'delete', 'uneven', '--yes', '-o', 'json'])), deleted);
});

test('a second cluster on the same data directory exits with the reason', async () => {
  const { code, err } = await execute(['dev', '--controllers', '1', '--brokers', '2', '--data', folder, '--port', '0']);
  assert.notEqual(code, 0);
  // All start together: whoever notices first is named.
  assert.match(err, /(controller|broker) \d ended with code \d while it started:\nfleetmq \1: .* is in use/);
});

test('SIGTERM stops everything, in order, with exit code 0', async () => {
  dev.kill('SIGTERM');
  const [code] = await once(dev, 'exit');
  assert.equal(code, 0);
  const pids = [ready.gateway, ...ready.brokers, ...ready.controllers].map(({ pid }) => pid);
  for (const pid of pids) assert.throws(() => process.kill(pid, 0), { code: 'ESRCH' });
});
