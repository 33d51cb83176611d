import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { cgroupLimits, smallestLimit, stateMemoryLimit, usedBytesOf } from './host-memory.ts';

const mib = 2 ** 20;
const largeMiB = 16_384;
/** What the process itself uses in every case. */
const ownMiB = 100;
const noLimitV1 = '9223372036854771712\n';

const v1 = '/sys/fs/cgroup/memory';
const v2 = '/sys/fs/cgroup';
const inV1 = { '/proc/self/cgroup': '5:pids:/other\n4:memory:/ecs/task/app\n0::/\n' };
const inV2 = { '/proc/self/cgroup': '0::/ecs/task/app\n' };
const bytes = (count: number): string => `${count * mib}\n`;
const mount = (cgroup: string, directory: string): string =>
  `40 36 0:36 ${cgroup} ${directory} rw - cgroup cgroup rw\n`;
const meminfo = (availableMiB: number, swapMiB = 0) => ({
  '/proc/meminfo': `MemFree:  1 kB\nMemAvailable:  ${availableMiB * 1024} kB\nSwapFree:  ${swapMiB * 1024} kB\n`,
});

/** The files, the machine's MiB, and the expected MiB of the limit and of its use. */
const hosts: Record<string, [Record<string, string>, number, [number, number] | undefined]> = {
  'a large machine without these files': [{}, largeMiB, undefined],
  'a large machine without limits, v2': [{ ...inV2, [`${v2}/ecs/memory.max`]: 'max\n' }, 4_096, undefined],
  'a large machine without limits, v1': [
    {
      ...inV1,
      [`${v1}/memory.limit_in_bytes`]: noLimitV1,
      [`${v1}/memory.stat`]: `hierarchical_memory_limit ${noLimitV1}`,
    },
    largeMiB,
    undefined,
  ],
  'a machine of unknown size': [{}, 0, undefined],
  'a small machine': [meminfo(200), 512, [512, 312]],
  'a small machine with swap': [meminfo(200, 1_024), 512, [512, ownMiB]],
  'a small machine without /proc': [{}, 512, [512, ownMiB]],
  'a machine that is smaller than its cgroup': [
    { ...inV2, ...meminfo(8_000), [`${v2}/ecs/task/app/memory.max`]: bytes(32_768) },
    8_192,
    [8_192, 192],
  ],
  'its own cgroup, on a busy machine': [
    { ...inV2, ...meminfo(10), [`${v2}/ecs/task/app/memory.max`]: bytes(512) },
    1_024,
    [512, ownMiB],
  ],
  'its own cgroup and an equal parent': [
    {
      ...inV2,
      [`${v2}/ecs/task/app/memory.max`]: bytes(512),
      [`${v2}/ecs/task/memory.max`]: bytes(512),
      [`${v2}/ecs/task/memory.stat`]: `anon ${bytes(300)}`,
    },
    largeMiB,
    [512, ownMiB],
  ],
  'a parent that is full of page cache, v2': [
    {
      ...inV2,
      [`${v2}/ecs/task/app/memory.max`]: bytes(1_024),
      [`${v2}/ecs/task/memory.max`]: bytes(512),
      [`${v2}/ecs/task/memory.stat`]: `anon ${bytes(200)}file ${bytes(312)}shmem ${bytes(10)}`,
    },
    largeMiB,
    [512, 210],
  ],
  "a grandparent's memory.high": [
    { ...inV2, [`${v2}/ecs/memory.max`]: 'max\n', [`${v2}/ecs/memory.high`]: bytes(400) },
    largeMiB,
    [400, ownMiB],
  ],
  'a parent, v1': [
    {
      ...inV1,
      [`${v1}/ecs/task/app/memory.limit_in_bytes`]: noLimitV1,
      [`${v1}/ecs/task/app/memory.stat`]: `hierarchical_memory_limit ${bytes(512)}`,
      [`${v1}/ecs/task/memory.limit_in_bytes`]: bytes(512),
      [`${v1}/ecs/task/memory.stat`]: `rss 0\nshmem 0\ntotal_rss ${bytes(200)}total_shmem ${bytes(10)}`,
    },
    largeMiB,
    [512, 210],
  ],
  'a parent that the container cannot see, v1': [
    {
      ...inV1,
      [`${v1}/memory.limit_in_bytes`]: noLimitV1,
      [`${v1}/memory.stat`]: `hierarchical_memory_limit ${bytes(512)}`,
    },
    largeMiB,
    [512, ownMiB],
  ],
  'controllers that are mounted together, v1': [
    { '/proc/self/cgroup': '4:cpu,memory:/a/b\n', [`${v1}/a/memory.limit_in_bytes`]: bytes(512) },
    largeMiB,
    [512, ownMiB],
  ],
  'a cgroup inside a container that has no namespace': [
    {
      '/proc/self/cgroup': '4:memory:/a\\x2db/unit/app\n',
      '/proc/self/mountinfo': mount('/', v1) + mount('/a\\134x2db', v1),
      [`${v1}/unit/memory.limit_in_bytes`]: bytes(300),
    },
    largeMiB,
    [300, ownMiB],
  ],
  'the root of a cgroup namespace': [
    { '/proc/self/cgroup': '0::/\n', [`${v2}/memory.max`]: bytes(512), [`${v2}/memory.stat`]: `anon ${bytes(300)}` },
    largeMiB,
    [512, ownMiB],
  ],
  'a cgroup below the root of a namespace': [
    { '/proc/self/cgroup': '0::/app\n', [`${v2}/memory.max`]: bytes(512), [`${v2}/memory.stat`]: `anon ${bytes(300)}` },
    largeMiB,
    [512, 300],
  ],
  'a cgroup outside the root of a namespace': [
    { '/proc/self/cgroup': '0::/../app\n', [`${v2}/memory.max`]: bytes(512) },
    largeMiB,
    undefined,
  ],
};

for (const [name, [files, physicalMiB, expected]] of Object.entries(hosts)) {
  test(`the limit and its use: ${name}`, () => {
    const read = (path: string) => files[path];
    const limit = smallestLimit(cgroupLimits(read), { read, physicalBytes: physicalMiB * mib });
    assert.deepEqual(limit && [limit.bytes / mib, usedBytesOf(limit, ownMiB * mib) / mib], expected);
  });
}

test('a worker thread has the limit that its process has stated', async () => {
  stateMemoryLimit(300 * mib);
  const module = JSON.stringify(new URL('./memory-limit.ts', import.meta.url));
  const code = `import(${module}).then((m) => require('node:worker_threads').parentPort.postMessage(m.memoryLimitBytes()))`;
  assert.deepEqual(await once(new Worker(code, { eval: true }), 'message'), [300 * mib]);
});
