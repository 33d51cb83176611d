import assert from 'node:assert/strict';
import { constants } from 'node:os';
import { test } from 'node:test';
import { conditionOf, shortageFinding, shortageOf, shortages, taskFailing, usageFindings } from '@fleetmq/shared';
import { diskError } from '../disk/disk-errors.ts';
import { fileUsage, mapUsage, memoryUsage, taskUsage } from './host-usage.ts';
import { noteFileEnd, noteShortage } from './shortage-log.ts';

const mebibytes = (count: number): string => String(count * 2 ** 20);
const v2 = { '/proc/self/cgroup': '0::/system.slice/a.service\n' };
const unit = '/sys/fs/cgroup/system.slice/a.service';

const hosts: [string, Record<string, string>, string[]][] = [
  ['a platform without these files', {}, []],
  [
    'no limits',
    {
      ...v2,
      '/proc/self/limits': 'Max file size  unlimited  unlimited  bytes\nMax open files  101  200  files\n',
      '/proc/sys/fs/file-nr': '335\t0\t9223372036854775807\n',
      [`${unit}/pids.max`]: 'max\n',
      [`${unit}/pids.current`]: '11\n',
      [`${unit}/memory.max`]: 'max\n',
    },
    [],
  ],
  [
    'limits of the process and the kernel',
    {
      '/proc/self/limits': 'Max file size  1000  1000  bytes\nMax open files  100  200  files\n',
      '/proc/sys/fs/file-nr': '90\t0\t100\n',
      '/proc/self/maps': 'map\n'.repeat(8),
      '/proc/sys/vm/max_map_count': '10\n',
    },
    ['LimitNOFILE', 'LimitFSIZE', 'fs.file-max', 'vm.max_map_count'],
  ],
  [
    "a parent cgroup's limit",
    { ...v2, '/sys/fs/cgroup/system.slice/pids.max': '10\n', '/sys/fs/cgroup/system.slice/pids.current': '8\n' },
    ['TasksMax'],
  ],
  [
    'a cgroup that is full of page cache',
    {
      ...v2,
      [`${unit}/memory.max`]: mebibytes(100),
      [`${unit}/memory.stat`]: `anon ${mebibytes(30)}\nfile ${mebibytes(70)}\n`,
    },
    [],
  ],
  [
    'a cgroup that is full',
    { ...v2, [`${unit}/memory.max`]: mebibytes(100), [`${unit}/memory.stat`]: `anon ${mebibytes(80)}\n` },
    ['MemoryMax'],
  ],
  [
    'a container with cgroup v1, which sees its cgroup as the root',
    {
      '/proc/self/cgroup': '4:memory:/docker/abc\n0::/\n',
      '/sys/fs/cgroup/memory/memory.limit_in_bytes': mebibytes(100),
      '/sys/fs/cgroup/memory/memory.stat': `rss 0\ntotal_rss ${mebibytes(90)}\n`,
    },
    ['MemoryMax'],
  ],
];

test('a limit is reported by its setting from 80% on', () => {
  noteFileEnd(800);
  for (const [name, files, expected] of hosts) {
    const read = (path: string) => files[path];
    const usage = [...fileUsage(read, () => 80), ...taskUsage(read), ...memoryUsage(read), ...mapUsage(read)];
    const settings = usage.flatMap((each) => usageFindings('broker 1', each)).map(({ setting }) => setting);
    assert.deepEqual(settings, expected, name);
  }
});

test("a limit that is not a cgroup's is measured too, and one that is, only once", () => {
  const files = {
    ...v2,
    '/proc/self/status': `RssAnon:\t${40 * 1024} kB\n`,
    [`${unit}/memory.max`]: mebibytes(100),
    [`${unit}/memory.stat`]: `anon ${mebibytes(45)}\n`,
  };
  const usageUnder = (limit) => memoryUsage((path) => files[path], limit).map(({ used, max }) => `${used} of ${max}`);
  assert.deepEqual(usageUnder({ bytes: 100 * 2 ** 20 }), ['45 of 100']);
  assert.deepEqual(usageUnder({ bytes: 50 * 2 ** 20 }), ['45 of 100', '40 of 50']);
  assert.deepEqual(usageUnder({ bytes: 90 * 2 ** 20, sharedUsedBytes: () => 80 * 2 ** 20 }), ['45 of 100', '80 of 90']);
});

test('a shortage is an error only if it makes writes fail', () => {
  const isError = (name) => conditionOf(shortageFinding('broker 1', shortages[name]), 'broker 1', 0).unhealthy;
  const errors = ['openFiles', 'systemFiles', 'inodes', 'quota', 'fileSize', 'readOnly'];
  assert.deepEqual(Object.keys(shortages).filter(isError), errors);
});

const systemError = (fields: object): Error => Object.assign(new Error('it failed'), fields);

test("a disk's error keeps its code, and a task that fails with it gets the remedy of the shortage", () => {
  for (const [fields, code, remedy] of [
    [{ code: 'EMFILE' }, 'LIMIT_EXCEEDED', /LimitNOFILE/],
    [{ code: 'ENFILE' }, 'LIMIT_EXCEEDED', /fs.file-max/],
    [{ code: 'Unknown system error', errno: -constants.errno.EDQUOT }, 'DISK_FULL', /quota/],
    [{ code: 'EFBIG' }, 'STORAGE_FAILED', /LimitFSIZE/],
    [{ code: 'EROFS' }, 'STORAGE_FAILED', /remount/],
    [{ code: 'ENOSPC' }, 'DISK_FULL', /repair the cause/],
    [{ code: 'EIO' }, 'STORAGE_FAILED', /repair the cause/],
  ] as const) {
    const error = diskError('write', 'a', systemError(fields));
    assert.equal(error.code, code);
    assert.match(conditionOf(taskFailing('broker 1', 'retention', error)[0], 'broker 1', 0).remedy, remedy);
  }
});

test('an ambiguous code is a shortage only for the call that it limits', { skip: process.platform !== 'linux' }, () => {
  for (const [fields, setting] of [
    [{ code: 'EAGAIN', syscall: 'spawn /usr/bin/node' }, 'TasksMax'],
    [{ code: 'EAGAIN', syscall: 'read' }, undefined],
    [{ code: 'ERR_WORKER_INIT_FAILED', message: 'EAGAIN' }, 'TasksMax'],
    [{ code: 'EADDRNOTAVAIL', syscall: 'connect', address: '10.0.0.1' }, 'net.ipv4.ip_local_port_range'],
    [{ code: 'EADDRNOTAVAIL', syscall: 'connect', address: '::1' }, undefined],
    [{ code: 'EADDRNOTAVAIL', syscall: 'listen', address: '10.0.0.1' }, undefined],
  ] as const) {
    const cause = systemError(fields);
    noteShortage(cause);
    assert.equal(shortageOf(new Error('wrapped', { cause }))?.setting, setting, JSON.stringify(fields));
  }
});
