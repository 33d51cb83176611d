/** The installed kcat. Debian 12's has a librdkafka from before 2.6.1, which repeats its nonce in a SCRAM login. */
import assert from 'node:assert/strict';
import type { Suite } from '../suite.ts';
import { run, tryRun } from '../tools.ts';

const about = await tryRun('kcat', ['-V']);
const [, version, library] = /Version (\S+).*librdkafka (\S+)/.exec(about.stdout) ?? [];

const lines = Array.from({ length: 2_000 }, (_, index) => `record ${index} ${'.'.repeat(80)}`);
const input = lines.join('\n');
const linesOf = (output: string) => output.split('\n').slice(0, -1);

function kcatAt(address: string, ...settings: string[]) {
  return (args: string, stdin = '') =>
    run('kcat', ['-b', address, '-m', '30', ...settings.flatMap((each) => ['-X', each]), ...args.split(' ')], {
      input: stdin,
      timeoutMs: 60_000,
    });
}

export const suite: Suite = {
  client: `kcat ${version ?? ''} (librdkafka ${library ?? 'unknown'})`,
  covers: 'Five compression types, headers, nulls, a group, SCRAM over TLS',
  async run({ startCluster, check }) {
    assert.ifError(about.failure);
    const { fleet, address } = await startCluster();
    const kcat = kcatAt(address);

    for (const codec of ['none', 'gzip', 'snappy', 'lz4', 'zstd']) {
      await check(`compression ${codec}`, async () => {
        await kcat(`-P -t ${codec} -z ${codec} -X enable.idempotence=true`, input);
        assert.deepEqual(linesOf(await kcat(`-C -t ${codec} -e -X check.crcs=true`)), lines);
        // librdkafka silently stops compressing if it dislikes the versions that a server offers.
        const partitions = [{ topic: codec, partition: 0 }];
        const [{ sizeBytes = Number.NaN }] = await fleet.client.admin.listOffsets(partitions, 'latest', {
          sizes: true,
        });
        assert.equal(sizeBytes < input.length / 2, codec !== 'none', `${sizeBytes} bytes are stored`);
      });
    }

    await check('headers, and null keys and values', async () => {
      await kcat('-P -t nulls -K : -Z -H a=1 -H a=2 -H empty= -H null', 'key:value\n:value\nkey:\n');
      const records = linesOf(await kcat('-C -t nulls -e -J')).map((line) => JSON.parse(line));
      const headers = ['a', '1', 'a', '2', 'empty', '', 'null', null];
      assert.deepEqual(
        records.map((record) => [record.key, record.payload, record.headers]),
        [
          ['key', 'value', headers],
          [null, 'value', headers],
          ['key', null, headers],
        ],
      );
    });

    await check('a group resumes at its committed offsets', async () => {
      await fleet.client.admin.topics.create('orders', { partitions: 3 });
      for (const half of [lines.slice(0, 1_000), lines.slice(1_000)]) {
        await kcat('-P -t orders -X sticky.partitioning.linger.ms=0', half.join('\n'));
        const read = await kcat('-G billing -e -X auto.offset.reset=earliest orders');
        assert.deepEqual(linesOf(read).sort(), half.sort());
      }
    });

    await check('SCRAM over TLS', async () => {
      const secured = await startCluster({ secure: true });
      const { caFile, user, password } = secured.fleet.security ?? assert.fail();
      await secured.fleet.client.admin.topics.create('secrets');
      const login = ['security.protocol=SASL_SSL', `ssl.ca.location=${caFile}`];
      const kcatWith = (secret, bits = 256) =>
        kcatAt(
          secured.address,
          ...login,
          `sasl.mechanism=SCRAM-SHA-${bits}`,
          `sasl.username=${user}`,
          `sasl.password=${secret}`,
        );
      await kcatWith(password)('-P -t secrets', input);
      assert.deepEqual(linesOf(await kcatWith(password, 512)('-C -t secrets -e')), lines);
      // kcat retries for this many seconds, which must cover its key derivation on a busy machine.
      await assert.rejects(kcatWith('wrong')('-L -m 20'), /SASL authentication error/);
    });
  },
};
