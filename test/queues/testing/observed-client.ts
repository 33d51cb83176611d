/** A client whose calls a test can count, refuse or deprive of their responses. It uses HTTP/1.1, where each call is one request. */
import { connect } from '@fleetmq/client/web';

/** `onPollQueues` takes the place of each such call, and gets a function that makes it. */
export async function connectObserved(url, onPollQueues = (send) => send()) {
  const methods = [];
  const client = await connect({
    url,
    fetch(input, init) {
      const method = String(input).split('/').at(-1);
      methods.push(method);
      return method === 'PollQueues' ? onPollQueues(() => fetch(input, init)) : fetch(input, init);
    },
  });
  return {
    client,
    methods,
    count: (wanted) => methods.filter((method) => method === wanted).length,
    [Symbol.asyncDispose]: () => client.close(),
  };
}
