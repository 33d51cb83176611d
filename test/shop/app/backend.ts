/**
 * The shop's process. It opens the features that its parent names, serves the pages and their tokens, and plays the customers, who
 * submit units at a steady rate. It reports each unit's progress to its parent, and leaves every other error unhandled.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { connect } from '@fleetmq/client/node';
import { RecordRecorder } from '@fleetmq/faults/records';
import { StubHistory } from '@fleetmq/faults/stub-caller';
import { build } from 'esbuild';
import { launchChromium } from '../../browser/testing/chromium.ts';
import { newTab } from '../../browser/testing/new-tab.ts';
import { features } from './features.ts';
import { isOutage } from './outage.ts';

/** Customers stop arriving while this many wait for one feature. */
const waitingMax = 50;
/** Short, so that tokens expire during the events. */
const tokenLifetimeMs = 60_000;

const { url, kafka, passwordFile, firstUnit, unitsPerSecond } = JSON.parse(process.argv[2]);
const ca = readFileSync(process.env['NODE_EXTRA_CA_CERTS'], 'utf8');
const auth = { username: 'shop', password: () => readFileSync(passwordFile, 'utf8').trimEnd() };
const client = await connect({ url, tls: { ca }, auth });
const recorder = new RecordRecorder({ nowMs: () => performance.now(), write: (event) => process.send({ event }) });
// A restore may lose records and reuse their offsets, so each backend has its own history.
const history = new StubHistory(recorder, (unit) => Number(unit) >= firstUnit);
const scopes = new Map();
const [origin, browser] = await Promise.all([servePages(), launchChromium()]);
// Tabs start much faster than separate contexts.
const tabs = await browser.newContext({ ignoreHTTPSErrors: true });
const screens = new Map();
// Playwright can fail to expose a function while another tab opens, so this comes before the first.
for (const name of ['show', 'hide'])
  await tabs.exposeBinding(name, ({ page }, ...values) => screens.get(page)[name](...values));

process.on('message', async (names: string[]) => {
  const opened = await Promise.all(features.filter(({ name }) => names.includes(name)).map(openFeature));
  for (const { submit, report } of opened) playCustomers(submit, report);
});

async function openFeature({ name, open, hasSmallClient }) {
  const report = (step, unit) => void process.send({ feature: name, step, unit });
  const deliver = (unit) => report('delivered', unit);
  const visit = (...args) => visitPage(hasSmallClient ? 'small-page' : 'page', ...args);
  const submit = await open({ client, login: { url, kafka, ca, ...auth }, history, visit, deliver });
  return { submit, report };
}

function playCustomers(submit, report) {
  let nextUnit = firstUnit;
  let waiting = 0;
  setInterval(async () => {
    if (waiting === waitingMax) return;
    const unit = nextUnit++;
    waiting++;
    report('submitted', unit);
    try {
      await submit(unit);
      report('acknowledged', unit);
    } catch (error) {
      if (!isOutage(error)) throw error;
      process.stderr.write(`a request failed: ${error.message}\n`);
      report('failed', unit);
    }
    waiting--;
  }, 1_000 / unitsPerSecond);
}

async function visitPage(program, user, scope, callbacks = {}) {
  scopes.set(user, scope);
  const page = await newTab(tabs);
  page.on('pageerror', (cause) => void Promise.reject(new Error(`the page of ${user} has failed`, { cause })));
  screens.set(page, callbacks);
  page.setDefaultTimeout(0);
  await page.goto(`${origin}/${program}?${new URLSearchParams({ user, url })}`);
  await page.waitForFunction(() => globalThis.shop);
  return page;
}

async function servePages(): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: ['page.ts', 'small-page.ts'].map((name) => join(import.meta.dirname, name)),
    // An alias is resolved in the working directory, which has the installed client.
    alias: { '@fleetmq/client': '@fleetmq/client' },
    bundle: true,
    format: 'esm',
    outdir: '/',
    write: false,
  });
  const server = createServer((request, response) => {
    const { pathname, searchParams } = new URL(request.url, 'http://localhost');
    if (pathname === '/token') return sendToken(searchParams.get('user'), response);
    const script = outputFiles.find(({ path }) => path === pathname);
    const html = `<!doctype html><title>Shop</title><script type="module" src="${pathname}.js"></script>`;
    response.writeHead(200, { 'content-type': script ? 'text/javascript' : 'text/html' }).end(script?.text ?? html);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `http://localhost:${server.address().port}`;
}

/** As in any web framework, an error fails only this request. */
function sendToken(subject, response) {
  client.createToken({ subject, scope: scopes.get(subject), lifetimeMs: tokenLifetimeMs }).then(
    ({ token }) => response.end(token),
    (error) => response.destroy(error),
  );
}
