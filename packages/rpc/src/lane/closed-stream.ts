/**
 * Detaches everything from a closed HTTP/2 stream, so that the next young-generation collection can free it.
 *
 * V8 allocates a function written as `object.property = () => ...` directly in the old generation, because most such functions
 * are long-lived methods. Node creates one for each writable stream (`WritableState.onwrite`), and it references the stream.
 * Every closed stream would therefore survive until a full collection, and be copied by each young-generation collection until
 * then. Through its listeners, that includes the whole call: headers, messages and handler.
 * Source: CheckAssigningFunctionLiteralToProperty in V8's src/parsing/parser.h, which marks such functions as pretenured.
 */
import type { Http2Stream } from 'node:http2';
import { isTestedNode } from '../tested-node.ts';

/** An `error` event without a listener would end the process. */
const ignoreError = (): void => undefined;

/** The stream's owner calls this on its `close` event. The other listeners of that event still run. */
export function letGoOfStream(stream: Http2Stream): void {
  // This also removes Node's own listeners.
  if (!isTestedNode) return;
  stream.removeAllListeners();
  stream.on('error', ignoreError);
}
