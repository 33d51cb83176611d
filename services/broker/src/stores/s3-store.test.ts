/** How `S3Store` copes with the habits of real stores and networks, which servers on loopback imitate. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { beforeEach, test } from 'node:test';
import { s3Environment } from '@fleetmq/shared/testing/seaweed';
import { ObjectFailure } from '../shell/store/object-store.ts';
import { explainFailure } from './s3-failures.ts';
import { proxyFor } from './s3-proxy.ts';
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

test('the proxy variables decide the route', () => {
  for (const [hostname, env, expected] of [
    ['s3.test', {}, 'http://p:1'],
    ['s3.test', { https_proxy: 'q:2' }, 'http://q:2'],
    ['s3.test', { HTTPS_PROXY: '', HTTP_PROXY: 'q:2' }],
    ...['*', 'test', '.TEST', '*.test', 'a, s3.test:443'].map((no_proxy) => ['s3.test', { no_proxy }]),
    ['s3.test', { NO_PROXY: '3.test,s3.test:80,' }, 'http://p:1'],
    ['192.0.2.9', { NO_PROXY: '192.0.2.0/24' }],
    ['192.0.2.9', { NO_PROXY: '192.0.2.0/30,192.0.2.0/99,2.9' }, 'http://p:1'],
    ...['localhost', '127.0.0.2', '[::1]'].map((host) => [host, {}]),
    ['s3.test', { HTTPS_PROXY: 'socks5h://p' }],
    ['localhost', { NODE_USE_ENV_PROXY: '1' }, 'http://p:1'],
  ]) {
    const proxy = proxyFor({ protocol: 'https:', hostname }, { HTTPS_PROXY: 'http://p:1', ...env });
    assert.equal(proxy?.origin, expected, `${hostname} ${JSON.stringify(env)}`);
  }
  for (const HTTP_PROXY of ['ftp://u:hunter2@p', 'http://u:12/hunter2@p', 'http://u:hunter2%@p']) {
    assert.throws(
      () => proxyFor({ protocol: 'http:', hostname: 's3.test' }, { HTTP_PROXY }),
      /HTTP_PROXY must(?!.*hunter2)/,
    );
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
