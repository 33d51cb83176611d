/** Applies a view's codec for keys to its requests and responses, so that the view itself knows only decoded keys. */
import type { Feed, HistoryRequest, PulledMessage } from '@fleetmq/gen/fleetmq/v1/fleetmq';
import type { CallBounds } from '../options/call-bounds.ts';
import { plainSerde, type Serde } from '../values/serde.ts';
import { type Link, toBytes, type Wire } from '../watch/link.ts';
import type { Feeds, Update } from '../watch/watch.ts';

type Keyed = Pick<Wire<PulledMessage>, 'key' | 'rawKey'>;

export function withKeyCodec(feeds: Feeds, codec: Serde<string>): Feeds {
  const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
  const encodeKeys = <Request extends object>(request: Request & Pick<Wire<Feed>, 'keys'>): Request => {
    const rawKeys = request.keys?.map((key) => Uint8Array.from(codec.encode?.(key) ?? plainSerde.encode(key)));
    try {
      return { ...request, keys: rawKeys?.map((key) => utf8.decode(key)) };
    } catch {
      // Only such keys need a gateway that is newer than 0.9.0.
      return { ...request, keys: undefined, rawKeys };
    }
  };
  const decode = ({ key = '', rawKey }: Keyed): string =>
    codec.decode(rawKey === undefined ? plainSerde.encode(key) : toBytes(rawKey));
  const decodeAll = <Item extends Keyed>(items: readonly Item[] = []): Item[] =>
    items.map((item) => ({ ...item, key: decode(item), rawKey: undefined }));

  const call = async (name: 'History', build: () => Wire<HistoryRequest>, bounds: CallBounds) => {
    const page = await feeds.link.call(name, () => encodeKeys(build()), bounds);
    return { ...page, messages: decodeAll(page.messages) };
  };
  return {
    link: { ...feeds.link, call: call as Link['call'] },
    async *follow(build, signal, from): AsyncGenerator<Update> {
      // If the codec throws, that must fail only this feed, and not the request that it would share.
      const { keys, rawKeys = keys } = encodeKeys(build());
      for await (const update of feeds.follow(() => encodeKeys(build()), signal, from, rawKeys)) {
        const { messages, erasures, deniedKeys = [], rawDeniedKeys } = update;
        const denied = rawDeniedKeys?.keys?.map((rawKey) => ({ rawKey })) ?? deniedKeys.map((key) => ({ key }));
        yield {
          ...update,
          messages: decodeAll(messages),
          erasures: decodeAll(erasures),
          deniedKeys: denied.map(decode),
        };
      }
    },
  };
}
