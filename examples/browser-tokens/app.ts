/** Produces and subscribes with short-lived tokens from the backend. The page never sees a password. */
import { type Client, type ConsumedRecord, codec, connect } from '@fleetmq/client/web';

/** Set by backend.ts. */
declare const GATEWAY_URL: string;

const messagesMax = 200;
const status = document.querySelector('output')!;
const refusal = document.querySelector('[role=alert]')!;
const list = document.querySelector('ol')!;
const form = document.querySelector('form')!;
const room = document.querySelector('select')!;
const text = document.querySelector('input')!;
let tokens = 0;

/** The client calls this again before each token expires. Nothing else in the app has to know about expiry. */
async function fetchToken({ signal }: { signal: AbortSignal }): Promise<string> {
  const response = await fetch('/token', { method: 'POST', signal });
  if (!response.ok) throw new Error(`the backend returned HTTP ${response.status}`);
  document.querySelector('#tokens')!.textContent = String(++tokens);
  return response.text();
}

function sendOnSubmit(client: Client): void {
  const producer = client.producer();
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    const message = text.value;
    text.value = '';
    refusal.textContent = '';
    try {
      await producer.send(room.value, message);
    } catch (error) {
      // A denied topic fails with the code UNAUTHORIZED, and the producer keeps working for the others.
      text.value ||= message;
      refusal.textContent = (error as Error).message;
    }
  });
  form.querySelector('button')!.disabled = false;
}

function showMessage({ topic, value }: ConsumedRecord<Uint8Array, string>): void {
  const item = document.importNode(document.querySelector('template')!.content, true);
  item.querySelector('b')!.textContent = topic;
  item.querySelector('p')!.textContent = value ?? '';
  list.append(item);
  if (list.children.length > messagesMax) list.firstElementChild?.remove();
  list.scrollTop = list.scrollHeight;
}

try {
  const client = await connect({ url: GATEWAY_URL, auth: { token: fetchToken }, strict: true });
  sendOnSubmit(client);
  Object.assign(status, { className: 'live', textContent: 'Live' });
  const consumer = client.consumer({ topics: ['room.news', 'room.lobby'], from: 'earliest', value: codec.string });
  for await (const record of consumer) showMessage(record);
} catch (error) {
  Object.assign(status, { className: 'failed', textContent: String(error) });
}
