/**
 * Builds the application of docs/using/nextjs.md from the client's archive, and drives it in Chromium.
 * prepare-next.ts downloads its libraries, and those of the other frameworks that the browser guide names.
 */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { type Client, codec, type Table } from '@fleetmq/client';
import { waitFor } from '@fleetmq/shared/testing/wait';
import { startFleet } from '@fleetmq/testkit';
import { build } from 'esbuild';
import type { Browser } from 'playwright-core';
import { launchChromium, needsChromium } from '../browser/testing/chromium.ts';
import { newTab } from '../browser/testing/new-tab.ts';
import { blocksToRun } from '../docs/testing/guide.ts';
import { namesIn, readPage, tableRows } from '../docs/testing/markdown.ts';
import { builtArchives, cache, Project } from './testing/user.ts';

const next = 'NEXT_TELEMETRY_DISABLED=1 exec node node_modules/next/dist/bin/next';

/** What the reader's project already has, and a worker whose error class comes from another bundle than its client. */
const ownFiles = {
  'tsconfig.json': JSON.stringify({
    compilerOptions: { strict: true, target: 'ES2017', moduleResolution: 'bundler', paths: { '@/*': ['./*'] } },
  }),
  'lib/session.ts': `
    import { cookies } from 'next/headers';
    export const currentUser = async () => (await cookies()).get('user')?.value;`,
  'app/layout.tsx': `
    import Link from 'next/link';
    export const metadata = { icons: 'data:,' };
    export default function Layout({ children }: { children: React.ReactNode }) {
      return <html><body><Link href="/rooms/hall">hall</Link>{children}</body></html>;
    }`,
  'app/api/copies/route.ts': `
    import { Client, NonRetriableError } from '@fleetmq/client';
    import { getBackend } from '@/lib/backend';
    export async function POST() {
      const backend = await getBackend();
      const queue = backend.queue('copies');
      let attempts = 0;
      const worker = queue.work(() => { attempts++; throw new NonRetriableError('no'); });
      await queue.result(await queue.add('job', { attempts: 2, backoff: 1 })).catch(() => undefined);
      await worker.close();
      return Response.json({ attempts, isSameCopy: backend.constructor === Client });
    }`,
};

describe('the Next.js guide', needsChromium, () => {
  const stack = new AsyncDisposableStack();
  after(() => stack.disposeAsync());
  const project = new Project();
  let backend: Client;
  let members: Table<string, unknown>;
  let browser: Browser;
  let url: string;

  function write(path, text) {
    mkdirSync(dirname(join(project.directory, path)), { recursive: true });
    project.write(path, text);
  }

  async function serve(command) {
    const child = project.start(`${next} ${command} --hostname 127.0.0.1 --port 0 2>&1`);
    const closed = once(child, 'close');
    stack.defer(() => child.kill() && closed);
    let output = '';
    child.stdout.on('data', (chunk) => (output += chunk));
    return await waitFor(
      () => `Next is ready:\n${output}`,
      () => /(http:[/\d.:]+).*Ready/s.exec(output)?.[1],
    );
  }

  before(async () => {
    const topics = {
      messages: { config: { erasable: true } },
      members: { config: { 'cleanup.policy': 'compact' } },
      presence: { config: { 'backup.enable': false } },
    };
    const fleet = stack.use(await startFleet({ secure: true, controllers: 1, brokers: 1, topics }));
    backend = fleet.client;
    const queues = ['reports', 'copies'];
    for (const queue of queues) await backend.admin.queues.create(queue, { keepResultsMs: 3_600_000 });
    await backend.admin.users.set('backend', 'the contents of backend.password');
    const grant = (operation, resourceType, resourceName) => ({
      principal: 'User:backend',
      operation,
      resourceType,
      resourceName,
    });
    await backend.admin.acls.create([
      grant('CREATE', 'token', 'backend'),
      ...[...Object.keys(topics), ...queues].flatMap((name) => [
        grant('READ', 'topic', name),
        grant('WRITE', 'topic', name),
      ]),
    ]);
    members = await backend.table('members', { value: codec.json() });
    for (const row of ['ann/lobby', 'bob/lobby', 'ann/hall', 'ann/dev', 'ann/others']) await members.set(row, {});

    await project.copyLibraries(join(cache, 'test-next'));
    await project.run(`npm install "${builtArchives}"/fleetmq-client-*.tgz`);
    for (const [path, text] of Object.entries(ownFiles)) write(path, text);
    for (const { text } of blocksToRun('docs/using/nextjs.md')) {
      const [, path] = /^(?:\/\/|#) (\S+)\n/.exec(text) ?? assert.fail(`this block names no file:\n${text}`);
      const filled = text
        .replace('https://127.0.0.1:7600', fleet.url)
        .replace('data/server/security/ca.crt', fleet.security.caFile);
      write(path, filled);
    }
    // A build that tried to connect would fail without the CA.
    await project.run(`FLEETMQ_TLS_CA=missing ${next} build`);
    url = await serve('start');
    browser = stack.use(await launchChromium());
  });

  const say = (key, text) => backend.producer().send('messages', text, { key, headers: { 'fleetmq-subject': 'cy' } });
  const request = (user, path, init = {}) =>
    fetch(url + path, { ...init, headers: user && { cookie: `user=${user}` } });

  /** React reports a hydration mismatch as an uncaught error, or in development on the console. Either fails `shows`. */
  async function signIn(t, user) {
    const tab = await newTab(browser, { ignoreHTTPSErrors: true });
    t.after(() => tab.close());
    tab.setDefaultTimeout(0);
    await tab.context().addCookies([{ name: 'user', value: user, url }]);
    const errors = [];
    tab.on('pageerror', (error) => errors.push(error.message));
    tab.on('console', (line) => line.type() === 'error' && line.args().length > 0 && errors.push(line.text()));
    async function shows(selector, expected) {
      let texts: string[];
      await waitFor(
        () => `${selector} is [${expected}], and not [${texts}]`,
        async () => {
          texts = await tab.locator(selector).allTextContents();
          assert.deepEqual(errors, []);
          return isDeepStrictEqual(texts, expected);
        },
      );
    }
    return Object.assign(tab, { shows });
  }

  test("the browser's bundles have the small client, and not the full one", () => {
    const files = globSync(join(project.directory, '.next/static/**/*.js'));
    const code = files.map((file) => readFileSync(file, 'utf8')).join('');
    assert.deepEqual([code.includes('SetPresence'), code.includes('FileDescriptorProto')], [true, false]);
  });

  test('the server renders a room only for its members', async () => {
    await say('hall', 'a secret');
    assert.match(await (await request('ann', '/rooms/hall')).text(), /a secret<\/li>/);
    for (const user of ['bob', undefined]) assert.equal((await request(user, '/rooms/hall')).status, 404);
    assert.equal((await request(undefined, '/api/token', { method: 'POST' })).status, 401);
  });

  test('a page hydrates although the room has changed since its rendering, and stays live', async (t) => {
    const { partition, offset } = await say('lobby', 'erased');
    const [ann, bob] = [await signIn(t, 'ann'), await signIn(t, 'bob')];
    const changed = Promise.withResolvers();
    await ann.route('**/_next/**', (route) => changed.promise.then(() => route.continue()));
    await ann.goto(`${url}/rooms/lobby`, { waitUntil: 'commit' });
    await ann.shows('li', ['cy: erased']);
    await backend.admin.erase('messages', { key: 'lobby', partition, offset });
    await say('lobby', 'missed');
    changed.resolve();
    await ann.shows('header, li', ['Online: ann', 'cy: missed']);

    await bob.goto(`${url}/rooms/lobby`);
    await bob.shows('header', ['Online: ann, bob']);
    await bob.type('input', 'hello\n');
    await ann.shows('li', ['cy: missed', 'bob: hello']);
    await ann.click('a');
    await ann.shows('header, li', ['Online: ann', 'cy: a secret']);
    await bob.shows('header', ['Online: bob']);
    await members.delete('bob/lobby');
    await bob.shows('li', []);
  });

  test('the worker runs, and errors are recognized in other bundles', async () => {
    const report = (month) => request('ann', '/api/reports', { method: 'POST', body: JSON.stringify({ month }) });
    assert.deepEqual(await (await report(3)).json(), { url: '/reports/3.pdf' });
    const refused = await report(13);
    assert.equal(refused.status, 422);
    assert.match(await refused.text(), /there is no month 13/);
    assert.equal((await report('x'.repeat(9_000_000))).status, 413);
    const copies = await request('ann', '/api/copies', { method: 'POST' });
    assert.deepEqual(await copies.json(), { attempts: 1, isSameCopy: false });
  });

  test("the browser guide's lines for React, Vue and Svelte follow a view, and stop it", async (t) => {
    const [react, vue, svelte] = tableRows(readPage('docs/using/browsers.md'), 'Framework').map((row) =>
      namesIn(row.join()),
    );
    const { compile } = createRequire(join(project.directory, 'package.json'))('svelte/compiler');
    write('list.js', compile(`<script>const { view } = $props();</script>{${svelte[0]}.length}`, {}).js.code);
    const contents = `
      import { createElement, useSyncExternalStore } from 'react';
      import { createRoot } from 'react-dom/client';
      import { mount, unmount } from 'svelte';
      import { createApp, onScopeDispose, shallowRef } from 'vue/dist/vue.esm-browser.prod.js';
      import List from './list.js';
      const { client } = await fleetmqConnection;
      window.views = [0, 1, 2].map(() => client.view({ topic: 'messages', onlyKeys: ['others'] }));
      const target = () => document.body.appendChild(document.createElement('output'));
      const root = createRoot(target());
      root.render(createElement(({ view }) => { ${react[0]} return ${react[1]}.length; }, { view: views[0] }));
      const setup = ({ view }) => { ${vue[0]} return { list }; };
      const app = createApp({ props: ['view'], setup, template: '{{ ${vue[1]}.length }}' }, { view: views[1] });
      app.mount(target());
      const mounted = mount(List, { target: target(), props: { view: views[2] } });
      window.unmountAll = () => { root.unmount(); app.unmount(); unmount(mounted); };`;
    const stdin = { contents, resolveDir: project.directory };
    const { outputFiles } = await build({ stdin, bundle: true, format: 'esm', write: false });
    const tab = await signIn(t, 'ann');
    await tab.goto(`${url}/rooms/others`);
    await tab.shows('header', ['Online: ann']);
    await tab.addScriptTag({ type: 'module', content: outputFiles[0].text });
    for (const count of ['1', '2']) {
      await say('others', count);
      await tab.shows('output', [count, count, count]);
    }
    await tab.evaluate('unmountAll()');
    await waitFor('the views stop', () => tab.evaluate("views.every((view) => view.snapshot().status === 'loading')"));
  });

  test('under next dev, strict mode and edits keep the client and its place in the room', async (t) => {
    const tab = await signIn(t, 'ann');
    let tokenCount = 0;
    tab.on('response', (response) => response.url().endsWith('/api/token') && tokenCount++);
    await say('dev', 'before');
    const devUrl = await serve('dev');
    // Compiling the route can take longer than the client waits for a token.
    await fetch(`${devUrl}/api/token`, { method: 'POST' });
    await tab.goto(`${devUrl}/rooms/dev`);
    await tab.shows('main header, main li', ['Online: ann', 'cy: before']);
    const edit = (path, from, to) => write(path, readFileSync(join(project.directory, path), 'utf8').replace(from, to));
    edit('lib/client.ts', 'please log in', 'log in');
    edit('app/rooms/[room]/room.tsx', 'Online', 'Here');
    await tab.shows('main header', ['Here: ann']);
    await tab.type('main input', 'after\n');
    await tab.shows('main li', ['cy: before', 'ann: after']);
    const { records } = await backend.history({ topic: 'presence', onlyKeys: ['dev'], value: codec.json() });
    assert.equal(new Set(records.map(({ value }) => value.tab)).size, 1);
    assert.equal(tokenCount, 1);
  });
});
