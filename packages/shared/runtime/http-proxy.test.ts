import assert from 'node:assert/strict';
import { test } from 'node:test';
import { proxyFor } from './http-proxy.ts';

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
    const proxy = proxyFor(new URL(`https://${hostname}`), { HTTPS_PROXY: 'http://p:1', ...env });
    assert.equal(proxy?.origin, expected, `${hostname} ${JSON.stringify(env)}`);
  }
  for (const HTTP_PROXY of ['ftp://u:hunter2@p', 'http://u:12/hunter2@p', 'http://u:hunter2%@p']) {
    assert.throws(
      () => proxyFor({ protocol: 'http:', hostname: 's3.test' }, { HTTP_PROXY }),
      /HTTP_PROXY must(?!.*hunter2)/,
    );
  }
});
