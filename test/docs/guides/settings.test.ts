/** Runs the opening examples of the guides on configuration, TLS and browser access. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Guide, needsBash } from '../testing/guide.ts';
import { serve } from './testing/terminal.ts';

test('the printed configuration has the values of the file and the flag', needsBash, async () => {
  await using guide = new Guide('docs/operating/configuration.md');
  const printed = await guide.sh('--print-config');
  guide.end();
  assert.match(printed, /^log\.level = "debug" +# .*(file|server\.yaml)/m);
  assert.match(printed, /^broker\.drain-ms = 5000 +# flag/m);
});

test("the TLS guide's commands create the files that it names", needsBash, async () => {
  await using guide = new Guide('docs/operating/tls.md');
  assert.match(await guide.sh('certs show'), /broker-1\.crt.*10\.0\.0\.1/);
  guide.end();
  assert.equal(await guide.run('ls certs'), 'broker-1.crt\nbroker-1.key\nca.crt\nca.key\n');
});

test('a server allows the listed origins instead of the default ones', needsBash, async () => {
  await using guide = new Guide('docs/operating/browser-access.md', { env: { FLEETMQ_LISTEN_CLIENT_PORT: '0' } });
  const { ready } = await serve(guide, guide.take('--cors.origins'));
  guide.end();
  const allows = async (origin: string) => {
    const headers = { origin, 'access-control-request-method': 'POST' };
    const response = await fetch(`${ready.url}/fleetmq.v1.MessageService/Publish`, { method: 'OPTIONS', headers });
    return response.headers.get('access-control-allow-origin') === origin;
  };
  assert.equal(await allows('https://app.example.com'), true);
  assert.equal(await allows('http://localhost:5173'), true);
  assert.equal(await allows('http://127.0.0.1:5173'), false);
});
