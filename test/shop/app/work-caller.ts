/** A worker that has only HTTP, as in another language. It retries what docs/using/other-languages.md says to, and nothing else. */
import { setTimeout as sleep } from 'node:timers/promises';

export interface Login {
  readonly url: string;
  readonly kafka: string;
  readonly ca: string;
  readonly username: string;
  readonly password: () => string;
}

const retriableStatuses = [429, 502, 503, 504];

export async function runWorkCaller(login: Login, queue: string, handle: (job) => string): Promise<never> {
  let settled = {};
  for (;;) {
    const { cursor, jobs = [] } = await callWork(login, { queue, asText: true, ...settled });
    settled = { cursor, results: jobs.map((job) => ({ ref: job.ref, text: handle(job) })) };
  }
}

async function callWork(login: Login, request: object) {
  for (;;) {
    const { status, isJson, body } = await post(login, request).catch((error) => ({
      status: 503,
      body: error.message,
    }));
    if (isJson && status === 200) return JSON.parse(body);
    if (isJson && !retriableStatuses.includes(status)) throw new Error(`Work failed with ${status}: ${body}`);
    await sleep(500);
  }
}

async function post({ url, username, password }: Login, request: object) {
  const response = await fetch(`${url}/fleetmq.v1.MessageService/Work`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', authorization: `Basic ${btoa(`${username}:${password()}`)}` },
    body: JSON.stringify(request),
    signal: AbortSignal.timeout(30_000),
  });
  const isJson = response.headers.get('content-type') === 'application/json';
  return { status: response.status, isJson, body: await response.text() };
}
