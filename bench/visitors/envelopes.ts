/** Connect's framing of a stream: a byte of flags and a length of four bytes precede each JSON message. */

export const streamType = 'application/connect+json';
const headerBytes = 5;

export function envelope(message: object): Buffer {
  const body = Buffer.from(JSON.stringify(message));
  const header = Buffer.alloc(headerBytes);
  header.writeUInt32BE(body.length, 1);
  return Buffer.concat([header, body]);
}

/** Returns a listener for a response's chunks, which delivers the JSON of each complete message. */
export function envelopeReader(deliver: (json: string) => void): (chunk: Buffer) => void {
  let rest: Buffer = Buffer.alloc(0);
  return (chunk) => {
    rest = rest.length === 0 ? chunk : Buffer.concat([rest, chunk]);
    while (rest.length >= headerBytes) {
      const end = headerBytes + rest.readUInt32BE(1);
      if (rest.length < end) return;
      deliver(rest.toString('utf8', headerBytes, end));
      rest = rest.subarray(end);
    }
  };
}
