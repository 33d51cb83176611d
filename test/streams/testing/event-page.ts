/** Follows server-sent events in a browser with each library, as its own manual says. */
import { fetchEventSource } from '@microsoft/fetch-event-source';
import { EventSourcePolyfill } from 'event-source-polyfill';

const seen: Record<string, string[]> = {};

/** Notes a chunk, a failure or the outcome. It throws for an event without data, as an application would. */
function note(library: string, type: string, data: string): void {
  const { messages = [], outcome } = JSON.parse(data);
  seen[library] ??= [];
  seen[library].push(...messages.map(({ text }) => text));
  if (type === 'failure') seen[library].push('failure');
  if (outcome) seen[library].push('outcome');
}

function follow(url: string): void {
  for (const [library, Source] of Object.entries({ browser: EventSource, polyfill: EventSourcePolyfill })) {
    const source = new Source(url);
    for (const type of ['message', 'failure']) source.addEventListener(type, ({ data }) => note(library, type, data));
  }
  void fetchEventSource(url, {
    openWhenHidden: true,
    onmessage: ({ event, data }) => note('fetch', event, data),
    onclose() {
      if (!seen['fetch']?.includes('outcome')) throw new Error('reconnect');
    },
    onerror(error) {
      if (error instanceof SyntaxError) seen['fetch']?.push('an event without data');
    },
  });
}

Object.assign(globalThis, { follow, seen });
