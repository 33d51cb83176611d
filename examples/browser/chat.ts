/** A chat room on one topic: every tab produces to it and follows it live, over gRPC-Web. */
import { type Client, type ConsumedRecord, codec, connect } from '@fleetmq/client';

/** Set by serve.ts. */
declare const GATEWAY_URL: string;

const topic = 'chat';
const messagesMax = 200;
const status = document.querySelector('output')!;
const list = document.querySelector('ol')!;
const form = document.querySelector('form')!;
const template = document.querySelector('template')!;
const author = document.querySelector<HTMLInputElement>('#author')!;
const text = document.querySelector<HTMLInputElement>('#text')!;

function sendOnSubmit(client: Client): void {
  const producer = client.producer();
  form.addEventListener('submit', async (event) => {
    event.preventDefault();
    const message = text.value;
    text.value = '';
    try {
      await producer.send(topic, message, { key: author.value });
      showStatus('live', 'Live');
    } catch (error) {
      text.value = `${message} ${text.value}`.trimEnd();
      showStatus('failed', String(error));
    }
  });
  form.querySelector('button')!.disabled = false;
}

function showMessage({ key, value, offset, timestampMs }: ConsumedRecord<string, string>): void {
  const item = document.importNode(template.content, true);
  // Records come from other users, so they are inserted as text and never as HTML.
  item.querySelector('b')!.textContent = key ?? 'anonymous';
  item.querySelector('p')!.textContent = value ?? '';
  item.querySelector('small')!.textContent = `${new Date(timestampMs).toLocaleTimeString()} · offset ${offset}`;
  list.append(item);
  if (list.children.length > messagesMax) list.firstElementChild?.remove();
  list.scrollTop = list.scrollHeight;
}

function showStatus(state: 'live' | 'failed', message: string): void {
  status.className = state;
  status.textContent = message;
}

/** The page may have been opened during an outage, so this keeps trying. */
async function createTopic(client: Client): Promise<void> {
  while (true) {
    try {
      // A single partition gives every tab the same order.
      await client.admin.topics.create(topic, { partitions: 1, ifNotExists: true });
      return;
    } catch (error) {
      showStatus('failed', String(error));
      await new Promise((resolve) => setTimeout(resolve, 3000));
    }
  }
}

try {
  const client = await connect({ url: GATEWAY_URL, protocol: 'grpc-web', ping: false });
  await createTopic(client);
  sendOnSubmit(client);
  showStatus('live', 'Live');
  const consumer = client.consumer({ topic, from: 'earliest', key: codec.string, value: codec.string });
  for await (const record of consumer) showMessage(record);
} catch (error) {
  showStatus('failed', String(error));
}
