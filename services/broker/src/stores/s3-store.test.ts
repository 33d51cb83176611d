/** How `S3Store` copes with the habits of real stores and networks, which servers on loopback imitate. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposableSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, test } from 'node:test';
import { s3Environment } from '@fleetmq/shared/testing/seaweed';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { forReads, ObjectFailure } from '../shell/store/object-store.ts';
import { explainFailure } from './s3-failures.ts';
import { S3Store } from './s3-store.ts';

const { signal } = new AbortController();
const bytes = new Uint8Array([1, 2, 3]);

beforeEach(() => {
  for (const name of Object.keys(process.env)) if (/^AWS_|_proxy$/i.test(name)) delete process.env[name];
  Object.assign(process.env, s3Environment);
});

async function serve(t, handle) {
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray());
    const { pathname, searchParams: query } = new URL(request.url, 'http://127.0.0.1');
    const refuse = (status, code) => response.writeHead(status).end(code && `<Error><Code>${code}</Code></Error>`);
    handle({ request, response, body, query, key: pathname.slice(3), refuse });
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${server.address().port}`;
}

async function mock(t, handle, options = {}) {
  const store = new S3Store({
    bucket: 'b',
    prefix: '',
    endpoint: await serve(t, handle),
    region: 'us-east-1',
    retryMs: 0,
    ...options,
  });
  t.after(() => store[Symbol.asyncDispose]());
  return store;
}

function listing(keys, token = '') {
  const rows = keys.map((key) => `<Contents><Key>${key}</Key><Size>3</Size></Contents>`).join('');
  return `<ListBucketResult><IsTruncated>${token !== ''}</IsTruncated><NextContinuationToken>${token}</NextContinuationToken>${rows}</ListBucketResult>`;
}

test('an upload carries the kind of checksum that the store accepts', async (t) => {
  const [md5, sha256] = ['md5', 'sha256'].map((algorithm) => hash(algorithm, bytes, 'base64'));
  let accepted: string;
  const sent = [];
  const store = await mock(t, ({ request: { headers }, response, refuse }) => {
    sent.push(
      Object.keys(headers)
        .filter((name) => /^(content-md5|x-amz-checksum)/.test(name))
        .map((name) => headers[name])
        .join(),
    );
    if (sent.at(-1) === accepted) response.end();
    else refuse(400, 'InvalidRequest');
  });
  for (const expected of [[md5], [md5, sha256], [sha256], [sha256, md5, ''], ['', md5]]) {
    accepted = expected.at(-1);
    await store.put('a', [bytes], signal);
    assert.deepEqual(sent.splice(0), expected);
  }
});

test('reads outlast broken bodies and bursts of errors', async (t) => {
  const start = (response, then) => response.writeHead(200, { 'content-length': 99 }).write('<', then);
  const reset = ({ response }) => start(response, () => response.destroy());
  const stall = ({ response }) => start(response);
  const burst = [500, 503, 502, 429].map(
    (status) =>
      ({ refuse }) =>
        refuse(status),
  );
  const succeed = ({ key, response }) => response.end(key ? bytes : listing(['a', 'b']));
  const truncate = ({ response }) => response.end(listing(['a']).replace('</ListBucketResult>', ''));
  const steps = [reset, stall, ...burst];
  const store = await mock(t, (call) => (steps.shift() ?? succeed)(call), { idleMs: 300, retryMs: 600_000 });
  assert.deepEqual(await store.get('a', signal), bytes);
  steps.push(reset, truncate, ({ response }) => response.end('<html></html>'), ...burst);
  assert.equal((await store.list('', signal)).length, 2);
});

test('only a listing decides whether an unusual status means that a key is missing', async (t) => {
  let [refusal, keys] = [[], []];
  const store = await mock(t, ({ key, response, refuse }) =>
    key || !keys ? refuse(...refusal) : response.end(listing(keys)),
  );
  for (refusal of [[404], [404, 'NotFound'], [403, 'AccessDenied']]) {
    keys = ['a copy'];
    assert.equal(await store.get('a', signal), undefined);
    keys = ['a'];
    await assert.rejects(store.get('a', signal), ObjectFailure);
    keys = undefined;
    await assert.rejects(store.get('a', signal), (error) => !(error instanceof ObjectFailure));
  }
});

test('a listing may be unsorted, and have empty pages, duplicates and foreign names', async (t) => {
  const pages = [['d/', 'd/.keep', 'd/ü', 'd/&#x1;', 'd/c', 'd/b'], [], ['d/b', 'd/a']];
  const store = await mock(t, ({ query, response }) => {
    const index = Number(query.get('continuation-token'));
    response.end(listing(pages[index], index < 2 ? index + 1 : ''));
  });
  const keysOf = async (options) => (await store.list('d/', signal, options)).map(({ key }) => key);
  assert.deepEqual(await keysOf({ limit: 1 }), ['d/a']);
  assert.deepEqual(await keysOf({ after: 'd/a' }), ['d/b', 'd/c']);
});

test('a locked object does not keep its batch from being deleted', async (t) => {
  const deleted = [];
  const store = await mock(t, ({ key, refuse }) => {
    if (key === '' || key === 'locked') return refuse(403, 'AccessDenied');
    deleted.push(key);
    refuse(key === 'absent' ? 404 : 204);
  });
  await assert.rejects(store.delete(['absent', 'locked', 'd/', 'z'], signal), /objects: locked: access is denied/);
  assert.deepEqual(deleted, ['absent', 'z']);
});

test("a failure gives the store's reason, without secrets or request IDs", () => {
  for (const [name, message, expected] of [
    ['AccessDenied', 'no kms:Decrypt on key/12-ab', /denied for s3:GetObject .*no kms:Decrypt on key\/12-ab\)$/],
    ['InvalidObjectState', 'in GLACIER', /is archived.*in GLACIER/],
    ['QuotaExceeded', 'over 5 GB', /is full.*over 5 GB/],
    ['Odd', 'a\n\u001bb (Request ID: 17F) at 2026-01-01T00:00:00Z', /a b \(Request ID: \*+\) at \*+\)$/],
    ['Odd', `${s3Environment.AWS_SECRET_ACCESS_KEY} http://u:hunter2@h`, /Odd: \*+ http:\/\/\*+@h/],
    ['Odd', 'long '.repeat(9_999), /^.{500,600}$/],
  ]) {
    assert.match(explainFailure({ name, message }, { bucket: 'b', permission: 's3:GetObject' }), expected);
  }
});

for (const source of ['STS', 'a container']) {
  test(`uploads use the proxy, and credentials from ${source} ${source === 'STS' ? 'do too' : 'do not'}`, async (t) => {
    const credentials = {
      AccessKeyId: 'a',
      SecretAccessKey: 's',
      Token: 't',
      SessionToken: 't',
      Expiration: '2999-01-01T00:00:00Z',
    };
    const xml = Object.entries(credentials)
      .map(([name, value]) => `<${name}>${value}</${name}>`)
      .join('');
    const proxied = [];
    const proxy = await serve(t, ({ request: { method, url, headers }, response, key, refuse }) => {
      proxied.push(method);
      if (
        key === 'denied' ||
        !url.startsWith('http:') ||
        headers['proxy-authorization'] !== `Basic ${btoa('u:hunter2')}`
      )
        return refuse(407);
      const result = `<AssumeRoleWithWebIdentityResult><Credentials>${xml}</Credentials></AssumeRoleWithWebIdentityResult>`;
      response.end(method === 'POST' ? `<Response>${result}</Response>` : '');
    });
    const direct = await serve(t, ({ request, response }) =>
      response.end(request.url.endsWith('/role') ? JSON.stringify(credentials) : 'role'),
    );
    using directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-token-'));
    const token = join(directory.path, 'token');
    writeFileSync(token, 'token');
    const sources = {
      STS: { AWS_WEB_IDENTITY_TOKEN_FILE: token, AWS_ROLE_ARN: 'arn:aws:iam::1:role/r', AWS_ENDPOINT_URL_STS: direct },
      'a container': { AWS_CONTAINER_CREDENTIALS_FULL_URI: `${direct}/role` },
    };
    Object.assign(process.env, sources[source], {
      AWS_ACCESS_KEY_ID: '',
      NODE_USE_ENV_PROXY: '1',
      http_proxy: proxy.replace('//', '//u:hunter2@'),
    });
    const store = await mock(t, ({ refuse }) => refuse(400));
    await store.put('large', [new Uint8Array(3_000_000)], signal);
    assert.deepEqual(proxied, source === 'STS' ? ['POST', 'PUT'] : ['PUT']);
    await assert.rejects(store.put('denied', [], signal), /HTTP 407.*used the proxy http:\/\/127/);
  });
}

test('a web page is not taken for an object', async (t) => {
  const store = await mock(t, ({ response }) =>
    response.writeHead(200, { 'content-type': 'text/html' }).end('<p>Back soon'),
  );
  await assert.rejects(store.get('a', signal, { start: 0, length: 3 }), /web page instead of the object/);
});

for (const stalled of ['reads', 'uploads']) {
  test(`stalled ${stalled} leave the other budget free`, async (t) => {
    let held = 0;
    const handle = ({ key, query, response }) => {
      if ((key || query.get('prefix')) === 'stalled') held++;
      else response.end(key ? bytes : listing(['a']));
    };
    const store = await mock(t, handle, { idleMs: 600_000 });
    const [stuck, free] = stalled === 'reads' ? [forReads(store), store] : [store, forReads(store)];
    const stop = new AbortController();
    const calls = Array.from({ length: 50 }, () => [
      stuck.list('stalled', stop.signal),
      stalled === 'reads' ? stuck.get('stalled', stop.signal) : stuck.put('stalled', [bytes], stop.signal),
    ]);
    const ended = Promise.allSettled(calls.flat());
    const slots = stalled === 'reads' ? 32 : 16;
    await waitFor('the budget to fill', () => held >= slots);
    assert.deepEqual(await free.get('a', signal), bytes);
    assert.equal((await free.list('', signal)).length, 1);
    if (stalled === 'reads') await free.put('a', [bytes], signal);
    assert.equal(held, slots);
    stop.abort();
    await ended;
  });
}

/** A store that accepts the keys in `valid`. `used` has the key of each request. */
async function guarded(t, refusal = [403, 'InvalidAccessKeyId']) {
  const [valid, used] = [new Set(['old']), []];
  const store = await mock(t, ({ request, response, refuse }) => {
    used.push(/Credential=(\w+)/.exec(request.headers.authorization)[1]);
    if (valid.has(used.at(-1))) response.end();
    else refuse(...refusal);
  });
  return { valid, used, put: () => store.put('a', [bytes], signal) };
}

function scratchFile(t) {
  const directory = mkdtempDisposableSync(join(tmpdir(), 'fleetmq-credentials-'));
  t.after(() => directory.remove());
  return join(directory.path, 'file');
}

const profile = (key) => `[default]\naws_access_key_id=${key}\naws_secret_access_key=secret\n`;
const temporary = (AccessKeyId) => {
  return { AccessKeyId, SecretAccessKey: 's', Token: 't', SessionToken: 't', Expiration: '2999-01-01T00:00:00Z' };
};

function stsResult(action, key) {
  const fields = Object.entries(temporary(key)).map(([name, value]) => `<${name}>${value}</${name}>`);
  return `<Response><${action}Result><Credentials>${fields.join('')}</Credentials></${action}Result></Response>`;
}

/** Each source sets the environment, and returns the function that changes its key. */
const credentialSources = {
  'a credentials file': (_t, path) => {
    process.env.AWS_SHARED_CREDENTIALS_FILE = path;
    return (key) => writeFileSync(path, profile(key));
  },
  'a link to a credentials file': (_t, path) => {
    process.env.AWS_SHARED_CREDENTIALS_FILE = path;
    return (key) => {
      writeFileSync(`${path}-${key}`, profile(key));
      symlinkSync(`${path}-${key}`, `${path}-link`);
      renameSync(`${path}-link`, path);
    };
  },
  credential_process: (_t, path) => {
    process.env.AWS_CONFIG_FILE = `${path}-config`;
    writeFileSync(`${path}-config`, `[default]\ncredential_process=cat ${path}\n`);
    return (AccessKeyId) => writeFileSync(path, JSON.stringify({ Version: 1, AccessKeyId, SecretAccessKey: 's' }));
  },
  'a container': async (t) => {
    let current: string;
    const url = await serve(t, ({ response }) => response.end(JSON.stringify(temporary(current))));
    process.env.AWS_CONTAINER_CREDENTIALS_FULL_URI = url;
    return (key) => {
      current = key;
    };
  },
  'a web identity': async (t, path) => {
    const url = await serve(t, ({ response, body }) =>
      response.end(stsResult('AssumeRoleWithWebIdentity', new URLSearchParams(String(body)).get('WebIdentityToken'))),
    );
    const role = { AWS_WEB_IDENTITY_TOKEN_FILE: path, AWS_ROLE_ARN: 'arn:aws:iam::1:role/r' };
    Object.assign(process.env, role, { AWS_ENDPOINT_URL_STS: url });
    return (key) => writeFileSync(path, key);
  },
  'an assumed role': async (t, path) => {
    const url = await serve(t, ({ request, response }) =>
      response.end(stsResult('AssumeRole', /Credential=(\w+)/.exec(request.headers.authorization)[1])),
    );
    const files = { AWS_SHARED_CREDENTIALS_FILE: path, AWS_CONFIG_FILE: `${path}-config` };
    Object.assign(process.env, files, { AWS_PROFILE: 'r', AWS_ENDPOINT_URL_STS: url });
    writeFileSync(`${path}-config`, '[profile r]\nrole_arn=arn:aws:iam::1:role/r\nsource_profile=default\n');
    return (key) => writeFileSync(path, profile(key));
  },
};

for (const [name, source] of Object.entries(credentialSources)) {
  test(`a request that is refused succeeds with the new key from ${name}`, async (t) => {
    process.env.AWS_ACCESS_KEY_ID = '';
    const setKey = await source(t, scratchFile(t));
    setKey('old');
    const { valid, used, put } = await guarded(t, name === 'a container' ? [400, 'ExpiredToken'] : undefined);
    await put();
    valid.add('new').delete('old');
    setKey('new');
    await put();
    assert.deepEqual([used[0], used.at(-1)], ['old', 'new']);
  });
}

test('a credentials file may appear late, be half written, and change before or after its key is revoked', async (t) => {
  const path = scratchFile(t);
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: '', AWS_SHARED_CREDENTIALS_FILE: path });
  const { valid, used, put } = await guarded(t);
  await assert.rejects(put(), /no credentials were found/);
  writeFileSync(path, profile('old'));
  await put();

  writeFileSync(path, '[default]\naws_access');
  valid.delete('old');
  await assert.rejects(put(), /access key is wrong/);
  valid.add('old');
  await put();

  valid.add('second');
  writeFileSync(path, profile('second'));
  await waitFor('the second key', async () => (await put()) ?? used.at(-1) === 'second');

  valid.clear();
  await assert.rejects(put(), /access key is wrong/);
  valid.add('third');
  writeFileSync(path, profile('third'));
  await put();
});

test('refusals do not flood the source of the credentials', async (t) => {
  let loads = 0;
  const url = await serve(t, ({ response }) => response.end(JSON.stringify(temporary(`refused${++loads}`))));
  Object.assign(process.env, { AWS_ACCESS_KEY_ID: '', AWS_CONTAINER_CREDENTIALS_FULL_URI: url });
  const { put } = await guarded(t);
  const startMs = performance.now();
  for (let call = 0; call < 30; call++) await assert.rejects(put(), /access key is wrong/);
  assert.ok(loads <= 2 + (performance.now() - startMs) / 5_000, `${loads} loads`);
});

for (const [name, lifeMs] of [
  ['after a refusal', 3_600_000],
  ['shortly before they expire', 240_000],
] as const) {
  test(`a source that fails ${name} is retried with a backoff, and its last credentials stay in use`, async (t) => {
    let loads = 0;
    const url = await serve(t, ({ response, refuse }) => {
      if (++loads > 1) return refuse(404);
      response.end(JSON.stringify({ ...temporary('old'), Expiration: new Date(Date.now() + lifeMs).toISOString() }));
    });
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: '', AWS_CONTAINER_CREDENTIALS_FULL_URI: url });
    const { valid, put } = await guarded(t);
    await put();
    valid.clear();
    await assert.rejects(put(), /access key is wrong/);
    valid.add('old');
    const [before, startMs] = [loads, performance.now()];
    for (let call = 0; call < 10; call++) await Promise.all([put(), put(), put()]);
    assert.ok(loads - before <= 1 + (performance.now() - startMs) / 500, `${loads - before} loads`);
  });
}
