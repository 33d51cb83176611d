/** The contract of `ObjectStore`, against a directory and against SeaweedFS, and how each store fails. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { createServer } from 'node:http';
import { syncBuiltinESMExports } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { pathToFileURL } from 'node:url';
import { type Seaweed, s3Environment, seaweedSkip, startSeaweed } from '@fleetmq/shared/testing/seaweed';
import { ObjectFailure } from '../shell/store/object-store.ts';
import { DirectoryStore } from './directory-store.ts';
import { openStore } from './open-store.ts';
import { S3Store } from './s3-store.ts';

const { signal } = new AbortController();
const scratch = fs.mkdtempSync(join(tmpdir(), 'fleetmq-stores-'));
after(() => fs.rmSync(scratch, { recursive: true }));
Object.assign(process.env, s3Environment);

const bytesOf = (text) => new TextEncoder().encode(text);
const open = (url, endpoint) => openStore({ url, s3: { endpoint } }, join(scratch, 'data'));
const failure = (message) => ({ code: 'BACKUP_STORE_FAILED', message });

function contract(openNamed) {
  test('stores, replaces and reads objects and ranges', async () => {
    await using store = openNamed('objects');
    assert.equal(await store.get('a/b', signal), undefined);
    assert.equal(await store.get('a/b', signal, { start: 0, length: 1 }), undefined);
    await store.put('a/b', [bytesOf('old')], signal);
    const pieces = [bytesOf('xx0123').subarray(2), bytesOf(''), bytesOf('456789')];
    await store.put('a/b', pieces, signal);
    assert.deepEqual(pieces[0], bytesOf('0123'));
    assert.deepEqual(await store.get('a/b', signal), bytesOf('0123456789'));
    for (const [start, length, text] of [
      [2, 3, '234'],
      [8, 9, '89'],
      [10, 1, ''],
      [99, 1, ''],
      [3, 0, ''],
    ]) {
      assert.deepEqual(await store.get('a/b', signal, { start, length }), bytesOf(text));
    }
    await store.put('empty', [], signal);
    assert.deepEqual(await store.get('empty', signal), bytesOf(''));
    assert.deepEqual(await store.get('empty', signal, { start: 0, length: 5 }), bytesOf(''));
    const large = Array.from({ length: 2_048 }, () => randomBytes(8_192));
    await store.put('large', large, signal);
    assert.ok(Buffer.concat(large).equals(await store.get('large', signal)));
  });

  test('lists one level in order, and deletes', async () => {
    await using store = openNamed('listing');
    const keysOf = async (prefix, options) => (await store.list(prefix, signal, options)).map(({ key }) => key);
    assert.deepEqual(await keysOf(''), []);
    for (const key of ['d/c', 'd/b/x', 'd/a2', 'd/a1', 'e']) await store.put(key, [bytesOf(key)], signal);
    assert.deepEqual(await store.list('', signal), [
      { key: 'd/', size: 0 },
      { key: 'e', size: 1 },
    ]);
    assert.deepEqual(await keysOf('d/'), ['d/a1', 'd/a2', 'd/b/', 'd/c']);
    assert.deepEqual(await keysOf('d/a'), ['d/a1', 'd/a2']);
    assert.deepEqual(await keysOf('d/a', { after: 'd/a1' }), ['d/a2']);
    assert.deepEqual(await keysOf('d/', { after: 'd/a', limit: 1 }), ['d/a1']);
    assert.deepEqual(await keysOf('d/', { after: 'd/a1', limit: 2 }), ['d/a2', 'd/b/']);
    assert.deepEqual(await keysOf('d/', { after: 'd/b/', limit: 1 }), ['d/c']);
    assert.deepEqual(await keysOf('absent/'), []);
    await store.delete(['d/a1', 'd/absent', 'absent/x', 'd/c', 'd/b/', 'absent/'], signal);
    assert.deepEqual(await keysOf('d/'), ['d/a2', 'd/b/']);
  });

  test('lists and deletes more than a page', async () => {
    await using store = openNamed('pages');
    const keys = Array.from({ length: 1_010 }, (_, index) => `p/${1_000 + index}`);
    await Promise.all(keys.map((key) => store.put(key, [], signal)));
    assert.deepEqual(
      await store.list('p/', signal),
      keys.map((key) => ({ key, size: 0 })),
    );
    for await (const page of store.scan('p/', signal))
      await store.delete(
        page.filter((key) => key !== keys[0]),
        signal,
      );
    assert.deepEqual(await store.list('p/', signal), [{ key: keys[0], size: 0 }]);
  });

  test('refuses an aborted call, a key outside the store, and calls after it is closed', async () => {
    const store = openNamed('refusals');
    await assert.rejects(store.put('a', [], AbortSignal.abort()), { name: 'AbortError' });
    await assert.rejects(store.get('../a', signal), failure(/key is not valid/));
    await store[Symbol.asyncDispose]();
    await assert.rejects(store.get('a', signal), failure(/closed/));
  });
}

test('a bad URL is refused with advice and without its secret', () => {
  for (const [url, advice, endpoint] of [
    ['/mnt/my backup', /write file:\/\/\/mnt\/my%20backup$/],
    ['https://key:hunter2@host/b', /must have the form/],
    ['s3://key:hunter2@bucket', /AWS_ACCESS_KEY_ID/],
    ['s3://key:hunter2/x@bucket', /AWS_ACCESS_KEY_ID/],
    ['s3://bucket?key=hunter2', /query/],
    ['file:///mnt/a#hunter2', /fragment/],
    ['s3://bucket', /^backup.s3.endpoint must not contain credentials/, 'http://key:hunter2@127.0.0.1:1'],
    ['file://relative/path', /three slashes/],
    ['s3:///prefix', /bucket name/],
    ['s3://host:9000/bucket', /backup.s3.endpoint/],
    ['s3://bucket/a/../b', /segments/],
    ['file:///mnt/%2e/b', /segments/],
    ['file:///mnt/100%', /%25/],
    [`${pathToFileURL(scratch)}/data/`, /inside the data directory/],
    [`${pathToFileURL(scratch)}/data/..backup`, /inside the data directory/],
  ]) {
    assert.throws(() => open(url, endpoint), { code: 'INVALID_CONFIG', message: advice }, url);
    assert.throws(
      () => open(url, endpoint),
      ({ message }) => !message.includes('hunter2'),
    );
  }
});

test('on Windows, a directory needs a URL with a drive letter', (t) => {
  t.mock.property(process, 'platform', 'win32');
  assert.throws(() => open('file:///mnt/backup'), { code: 'INVALID_CONFIG', message: /drive letter/ });
  assert.throws(() => open('D:\\backup'), { code: 'INVALID_CONFIG', message: /for this directory, write file:/ });
});

describe('a directory', () => {
  contract((name) => open(`${pathToFileURL(scratch)}/data%20${name}/`));

  test('has private files, and loses only its stale temporary files', async () => {
    const root = join(scratch, 'a b');
    fs.mkdirSync(join(root, '.tmp'), { recursive: true });
    for (const name of ['stale', 'fresh']) fs.writeFileSync(join(root, '.tmp', name), '');
    fs.utimesSync(join(root, '.tmp/stale'), 0, 0);
    await using store = open(pathToFileURL(root).href);
    await store.put('d/a', [], signal);
    await assert.rejects(store.put('d', [], signal), failure(/cannot write d: EISDIR/));
    assert.deepEqual(fs.readdirSync(join(root, '.tmp')), ['fresh']);
    assert.deepEqual(
      ['d', 'd/a'].map((path) => fs.statSync(join(root, path)).mode & 0o777),
      [0o700, 0o600],
    );
  });

  for (const [how, see] of Object.entries({
    written: (store) => store.put('c/term', [], signal),
    read: (store) => store.get('c/term', signal),
    listed: (store) => store.list('c/points/', signal),
    'seen from the root': (store) => store.list('', signal),
  })) {
    test(`that was ${how} is not created again on a bare mount point`, async () => {
      const root = join(scratch, how);
      fs.mkdirSync(join(root, 'c/points'), { recursive: true });
      fs.writeFileSync(join(root, 'c/term'), '');
      await using store = new DirectoryStore(root);
      await see(store);
      fs.rmSync(root, { recursive: true });
      await assert.rejects(store.put('c/points/a', [], signal), failure(/is its disk mounted/));
      assert.ok(!fs.existsSync(root));
      fs.mkdirSync(root);
      await assert.rejects(store.put('c/points/a', [], signal), failure(/is its disk mounted/));
      await assert.rejects(store.get('c/points/a', signal), failure(/is its disk mounted/));
      assert.deepEqual(fs.readdirSync(root), []);
      await store.put('c/term', [], signal);
      fs.rmdirSync(join(root, '.tmp'));
      await store.put('c/points/a', [], signal);
      await store.delete(['c/points/a', 'c/term', 'c/points/', 'c/'], signal);
      assert.deepEqual(fs.readdirSync(root), ['.tmp']);
    });
  }

  test('is read without writing, through links and past foreign files', async () => {
    const root = join(scratch, 'foreign');
    fs.mkdirSync(join(root, 'd'), { recursive: true });
    for (const name of ['file', '.DS_Store', 'Übersicht', 'd/a']) fs.writeFileSync(join(root, name), 'x');
    for (const [name, target] of Object.entries({ link: 'd', broken: 'absent', loop: 'loop' }))
      fs.symlinkSync(target, join(root, name));
    const names = fs.readdirSync(root);
    await using store = new DirectoryStore(root);
    assert.deepEqual(
      (await store.list('', signal)).map(({ key }) => key),
      ['broken', 'd/', 'file', 'link/', 'loop'],
    );
    assert.deepEqual(await store.list('link/', signal), [{ key: 'link/a', size: 1 }]);
    assert.deepEqual(await store.list('file/points/', signal), []);
    assert.equal(await store.get('file/term', signal), undefined);
    await assert.rejects(store.list('broken/points/', signal), failure(/target of the link/));
    await assert.rejects(store.get('loop', signal), ObjectFailure);
    await assert.rejects(new DirectoryStore(join(root, 'file')).list('', signal), failure(/not a directory/));
    assert.deepEqual(fs.readdirSync(root), names);
    await assert.rejects(store.delete(['d', 'file'], signal), ObjectFailure);
    assert.ok(!fs.existsSync(join(root, 'file')));
  });

  test('retries reads that fail once', async (t) => {
    await using store = new DirectoryStore(join(scratch, 'flaky'));
    await store.put('a', [bytesOf('a')], signal);
    const mocks = Object.entries({ open: 'EIO', readdir: 'ESTALE', stat: 'EIO' }).map(([name, code]) => {
      const { mock } = t.mock.method(fs.promises, name);
      mock.mockImplementationOnce(() => Promise.reject(Object.assign(new Error(code), { code })));
      return mock;
    });
    syncBuiltinESMExports();
    assert.deepEqual(await store.get('a', signal), bytesOf('a'));
    assert.deepEqual(await store.list('', signal), [{ key: 'a', size: 1 }]);
    assert.deepEqual(
      mocks.map((mock) => mock.callCount()),
      [2, 2, 2],
    );
    t.mock.restoreAll();
    syncBuiltinESMExports();
  });

  for (const [stalled, other] of [
    ['reads', 'uploads'],
    ['uploads', 'reads'],
  ]) {
    test(`whose ${stalled} hang still serves ${other}`, async () => {
      const fifo = join(scratch, `fifo-${stalled}`);
      execFileSync('mkfifo', [fifo]);
      await using store = new DirectoryStore(scratch);
      const stop = new AbortController();
      const hung = Array.from({ length: 20 }, () => store.get(`fifo-${stalled}`, stop.signal, undefined, stalled));
      try {
        assert.equal(await store.get('absent', signal, undefined, other), undefined);
        assert.deepEqual(await store.list('absent', signal, {}, other), []);
      } finally {
        stop.abort();
        const writer = fs.openSync(fifo, 'r+');
        after(() => fs.closeSync(writer));
        await Promise.allSettled(hung);
      }
    });
  }

  test('that hangs fails its calls and leaves threads for others', async () => {
    // Opening a FIFO blocks a thread until the FIFO has a writer.
    const fifo = join(scratch, 'fifo');
    execFileSync('mkfifo', [fifo]);
    await using store = new DirectoryStore(scratch, 100);
    try {
      await assert.rejects(store.get('fifo', AbortSignal.timeout(10)), { name: 'TimeoutError' });
      for (let call = 0; call < 5; call++) await assert.rejects(store.get('fifo', signal), failure(/did not finish/));
      await assert.rejects(store.get('absent', signal), failure(/earlier operations did not finish/));
      assert.ok((await fs.promises.stat(fifo)).isFIFO());
    } finally {
      const writer = fs.openSync(fifo, 'r+');
      after(() => fs.closeSync(writer));
    }
  });
});

describe('SeaweedFS', { skip: seaweedSkip() }, () => {
  let seaweed: Seaweed;
  before(async () => {
    seaweed = await startSeaweed();
    await seaweed.createBucket('backups');
  });
  after(() => seaweed?.[Symbol.asyncDispose]());

  contract((name) => open(`s3://backups/my%20${name}/`, seaweed.endpoint));

  test('reports a missing bucket', async () => {
    await using store = open('s3://absent', seaweed.endpoint);
    const expected = failure(/^backup store s3:\/\/absent: .*bucket absent does not exist.*NoSuchBucket/);
    await assert.rejects(store.get('a', signal), expected);
    await assert.rejects(store.list('', signal), expected);
  });

  for (const [variable, value, message] of [
    ['AWS_ACCESS_KEY_ID', 'wrong', /access key is wrong.*InvalidAccessKeyId/],
    ['AWS_SECRET_ACCESS_KEY', 'wrong', /secret key is wrong.*SignatureDoesNotMatch/],
  ]) {
    test(`reports a wrong ${variable}`, async (t) => {
      process.env[variable] = value;
      t.after(() => Object.assign(process.env, s3Environment));
      await using store = open('s3://backups', seaweed.endpoint);
      await assert.rejects(store.put('a', [bytesOf('a')], signal), failure(message));
    });
  }
});

describe('a faulty S3 server', () => {
  async function mock(t, handle, idleMs = 5_000) {
    const server = createServer(handle).listen(0, '127.0.0.1');
    await once(server, 'listening');
    const endpoint = `http://127.0.0.1:${server.address().port}`;
    const store = new S3Store({ bucket: 'b', prefix: '', endpoint, region: undefined, idleMs, retryMs: 0 });
    t.after(async () => {
      await store[Symbol.asyncDispose]();
      server.close().closeAllConnections();
    });
    return { store, server };
  }
  const refuse = (response, status, code) => response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);

  test('refuses connections', async (t) => {
    const { store, server } = await mock(t, () => {});
    server.close();
    await assert.rejects(store.list('', signal), failure(/endpoint http:.* is unreachable \(ECONNREFUSED\)/));
  });

  test('stalls before or within a response', async (t) => {
    const { store } = await mock(
      t,
      ({ method }, response) => {
        if (method === 'GET') response.writeHead(200, { 'content-length': 99 }).write('<');
      },
      200,
    );
    const calls = [store.put('a', [], signal), store.get('a', signal), store.list('', signal)];
    await Promise.all(calls.map((call) => assert.rejects(call, failure(/has stalled/))));
  });

  test('responds for longer than the idle timeout, and ignores the range', async (t) => {
    const { store } = await mock(
      t,
      async (_, response) => {
        for (let piece = 0; piece < 25; piece++) await sleep(100, response.write(`${piece % 10}`));
        response.end();
      },
      2_000,
    );
    assert.deepEqual(await store.get('a', signal, { start: 22, length: 9 }), bytesOf('234'));
  });

  test('loses the connection of an aborted call', async (t) => {
    const { store, server } = await mock(t, (_, response) => response.write('a'), 600_000);
    const controller = new AbortController();
    const call = store.get('a', controller.signal);
    const [, response] = await once(server, 'request');
    controller.abort();
    await Promise.all([assert.rejects(call, { name: 'AbortError' }), once(response, 'close')]);
  });

  test('denies access, is full, fails to delete a key, or is not S3', async (t) => {
    const { store } = await mock(t, ({ method, url, headers }, response) => {
      if (method === 'PUT') refuse(response, 507, 'XMinioStorageFull');
      else if (url.includes('list-type')) response.end('<html></html>');
      else if (method === 'GET') refuse(response, 403, 'AccessDenied');
      else if (!headers['content-md5'] || headers['x-amz-checksum-crc32']) refuse(response, 400, 'MissingContentMD5');
      else response.end('<DeleteResult><Error><Key>k</Key><Code>AccessDenied</Code></Error></DeleteResult>');
    });
    await assert.rejects(store.put('a', [], signal), failure(/store is full \(XMinioStorageFull\)/));
    await assert.rejects(store.list('', signal), failure(/not a valid S3 listing/));
    await assert.rejects(store.get('a', signal), failure(/access is denied; allow s3:GetObject/));
    await assert.rejects(store.delete(['j', 'k'], signal), failure(/: k: access is denied; allow s3:DeleteObject/));
  });

  test('cannot delete in batches', async (t) => {
    const deleted = [];
    const { store } = await mock(t, ({ method, url }, response) => {
      if (method !== 'DELETE') return refuse(response, 501, 'NotImplemented');
      deleted.push(url.split('?')[0]);
      response.writeHead(204).end();
    });
    await store.delete(['j', 'k'], signal);
    assert.deepEqual(deleted, ['/b/j', '/b/k']);
  });
});
