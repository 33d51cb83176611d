/** What the client's spans have in common. Attribute names follow https://opentelemetry.io/docs/specs/semconv/. */
import type { DescMethod } from '@bufbuild/protobuf';
import { isDomainError, traceHeadersOf } from '@fleetmq/shared';
import {
  type Attributes,
  type Context,
  type Link,
  type Span,
  SpanKind,
  SpanStatusCode,
  type Tracer,
} from '@opentelemetry/api';
import type { CallTrace } from '../producer/tracing-hooks.ts';
import type { Channel } from '../rpc/channel.ts';
import { propertyOf } from '../values/thrown.ts';

export function messagingAttributes(operation: 'send' | 'process'): Attributes {
  return {
    'messaging.system.name': 'fleetmq',
    'messaging.operation.name': operation,
    'messaging.operation.type': operation,
  };
}

export function positionAttributes(record: { readonly partition: number; readonly offset: number }): Attributes {
  return { 'messaging.destination.partition.id': String(record.partition), 'fleetmq.offset': record.offset };
}

export function markFailed(span: Span, error: unknown): void {
  const textOf = (property: string): string | undefined => {
    const value = error instanceof Error ? propertyOf(error, property) : undefined;
    return typeof value === 'string' ? value : undefined;
  };
  span.setAttribute('error.type', isDomainError(error) ? error.code : (textOf('name') ?? '_OTHER'));
  span.setStatus({ code: SpanStatusCode.ERROR, message: textOf('message') ?? '' });
}

/** Starts the client span of one attempt of an RPC. */
export function startCall(
  tracer: Tracer,
  { method, channel }: { readonly method: DescMethod; readonly channel: Channel },
  parent: Context,
  links: Link[] = [],
): CallTrace {
  const name = `${method.parent.typeName}/${method.name}`;
  const span = tracer.startSpan(name, { kind: SpanKind.CLIENT, links }, parent);
  if (span.isRecording()) {
    const { protocol, hostname, port } = new URL(channel.address);
    span.setAttributes({
      // Only the web client lacks bidirectional streams.
      'rpc.system.name': channel.rawBidi === undefined ? 'connectrpc' : 'grpc',
      'rpc.method': name,
      'server.address': hostname,
      'server.port': Number(port || (protocol === 'https:' ? 443 : 80)),
    });
  }
  return {
    headers: traceHeadersOf(span.spanContext()),
    fail: (error) => markFailed(span, error),
    end: () => span.end(),
  };
}
