/** Looks at the start of a stream without consuming it. */

/** The length of the longest signature that must be recognized however the stream is split into chunks. */
const signatureBytes = 10;

/**
 * Returns the first bytes as Latin-1 text, for matching against patterns, and the whole stream. It stops waiting for more at a line
 * feed, so that a short line typed at a terminal is not held back.
 */
export async function peek(
  chunks: AsyncIterable<Buffer>,
): Promise<{ readonly head: string; readonly all: AsyncIterable<Buffer> }> {
  const iterator = chunks[Symbol.asyncIterator]();
  let start = Buffer.alloc(0);
  while (start.length < signatureBytes && !start.includes('\n')) {
    const { done, value } = await iterator.next();
    if (done === true) break;
    start = Buffer.concat([start, value]);
  }
  async function* all(): AsyncGenerator<Buffer> {
    yield start;
    yield* { [Symbol.asyncIterator]: () => iterator };
  }
  return { head: start.toString('latin1', 0, 512), all: all() };
}
