/**
 * An OTLP/HTTP receiver on a free loopback port, which decodes the protobuf that real exporters send. Field numbers:
 * https://github.com/open-telemetry/opentelemetry-proto
 */
import { once } from 'node:events';
import { createServer } from 'node:http';
import * as https from 'node:https';
import { buffer } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { viewOf, visitFields, WireReader, wireBytes, wireFixed64, wireVarint } from '@fleetmq/shared';
import { waitFor } from '@fleetmq/shared/testing/wait';

const kinds = ['unspecified', 'internal', 'server', 'client', 'producer', 'consumer'];

/** With the options in `tls`, it uses HTTPS. */
export async function startOtlpReceiver(tls) {
  const spans = [];
  const metrics = [];
  /** While `isStalled` is set, the responses wait in `stalled`. */
  const state = { isStalled: false, stalled: [], isRefusing: false, refusals: 0, headers: {} };
  const receive = async (request, response) => {
    response.setHeader('access-control-allow-origin', '*').setHeader('access-control-allow-headers', 'content-type');
    const isCompressed = request.headers['content-encoding'] === 'gzip';
    const body = await buffer(request).then(isCompressed ? gunzipSync : undefined, () => Buffer.alloc(0));
    state.headers = request.headers;
    if (state.isStalled) {
      state.stalled.push(response);
      return;
    }
    if (state.isRefusing) {
      state.refusals++;
      response.statusCode = 400;
    } else if (request.url === '/v1/traces') spans.push(...itemsOf(body, spanOf));
    else if (request.url === '/v1/metrics') metrics.push(...itemsOf(body, metricOf));
    else response.statusCode = 404;
    response.end();
  };
  const server = tls ? https.createServer(tls, receive) : createServer(receive);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `${tls ? 'https' : 'http'}://127.0.0.1:${server.address().port}`,
    spans,
    metrics,
    state,
    /** Waits until the trace has at least `count` spans other than metadata lookups, and returns those. */
    trace: (traceId, count) =>
      waitFor(`trace ${traceId} has fewer than ${count} spans`, () => {
        const found = spans.filter((span) => span.traceId === traceId && !span.name.includes('MetadataService'));
        return found.length >= count ? found : undefined;
      }),
    close() {
      server.close();
      server.closeAllConnections();
    },
  };
}

/** Draws spans as lines, each indented under its parent. RPC names lose their package. */
export function treeOf(spans, parentId = '', indent = '') {
  return spans
    .filter((span) => span.parentId === parentId)
    .sort((left, right) => left.kind.localeCompare(right.kind) || Number(left.start - right.start))
    .flatMap((span) => {
      const events = span.events.length > 0 ? ` [${span.events.map(({ name }) => name).join(', ')}]` : '';
      const line = `${indent}${span.service} ${span.kind} ${span.name.replace(/^rustmq\.\w+\./, '')}${events}`;
      return [line, ...treeOf(spans, span.spanId, `${indent}  `)];
    });
}

/** Returns a function from a field number to that field's values. */
function fieldsOf(bytes = new Uint8Array()) {
  const fields = [];
  visitFields(new WireReader(bytes), (number, reader) => {
    const read = { [wireBytes]: reader.view, [wireVarint]: reader.varint, [wireFixed64]: reader.fixed64 };
    fields.push({ number, value: read[reader.wireType]?.call(reader) });
  });
  return (number) => fields.filter((field) => field.number === number).map(({ value }) => value);
}

const text = ([bytes = []]) => Buffer.from(bytes).toString();
const hex = ([bytes = []]) => Buffer.from(bytes).toString('hex');
const double = ([bits = 0n]) => new Float64Array(new BigUint64Array([bits]).buffer)[0];
const packed = ([bytes], read) =>
  Array.from({ length: bytes.length / 8 }, (_, index) => Number(viewOf(bytes)[read](index * 8, true)));

function attributesOf(pairs) {
  return Object.fromEntries(
    pairs.map(fieldsOf).map((pair) => {
      const value = fieldsOf(pair(2)[0]);
      return [text(pair(1)), value(3)[0] ?? text(value(1))];
    }),
  );
}

/** Traces and metrics are nested alike: resources, then scopes, then items. */
function itemsOf(request, decode) {
  return fieldsOf(request)(1)
    .map(fieldsOf)
    .flatMap((group) => {
      const resource = attributesOf(fieldsOf(group(1)[0])(1));
      const items = group(2).flatMap((scope) => fieldsOf(scope)(2));
      return items.map((item) => ({ resource, service: resource['service.name'], ...decode(fieldsOf(item)) }));
    });
}

function spanOf(span) {
  return {
    traceId: hex(span(1)),
    spanId: hex(span(2)),
    traceState: text(span(3)),
    parentId: hex(span(4)),
    name: text(span(5)),
    kind: kinds[span(6)[0]],
    start: span(7)[0],
    attributes: attributesOf(span(9)),
    events: span(11)
      .map(fieldsOf)
      .map((event) => ({ name: text(event(2)), attributes: attributesOf(event(3)) })),
    links: span(13).map((link) => hex(fieldsOf(link)(2))),
    isError: fieldsOf(span(15)[0])(3)[0] === 2,
  };
}

function metricOf(metric) {
  const [type, number] = Object.entries({ gauge: 5, sum: 7, histogram: 9 }).find(([, field]) => metric(field).length);
  const points = fieldsOf(metric(number)[0])(1)
    .map(fieldsOf)
    .map((point) =>
      type === 'histogram'
        ? {
            labels: attributesOf(point(9)),
            count: Number(point(4)[0]),
            counts: packed(point(6), 'getBigUint64'),
            bounds: packed(point(7), 'getFloat64'),
          }
        : { labels: attributesOf(point(7)), value: double(point(4)) },
    );
  const data = fieldsOf(metric(number)[0]);
  const temporality = [undefined, 'delta', 'cumulative'][data(2)[0]];
  const first = fieldsOf(data(1)[0]);
  return {
    name: text(metric(1)),
    unit: text(metric(3)),
    type,
    temporality,
    start: first(2)[0],
    end: first(3)[0],
    points,
  };
}
