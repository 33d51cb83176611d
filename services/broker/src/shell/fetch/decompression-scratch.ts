/** Frees decompressed bytes as soon as a job is done with them, instead of at the next garbage collection. */
import { type Codecs, codecsOf } from '@fleetmq/record';
import { isTestedNode } from '@fleetmq/rpc';

export class DecompressionScratch {
  /** What these decompress is valid until the next `free`. */
  readonly codecs: Codecs;
  readonly #outputs: Uint8Array[] = [];

  constructor(codecs: Codecs) {
    const tracked = [...codecs.values()].map((codec) => ({
      ...codec,
      decompress: (bytes: Uint8Array, maxOutputBytes: number): Uint8Array => {
        const output = codec.decompress(bytes, maxOutputBytes);
        this.#outputs.push(output);
        return output;
      },
    }));
    this.codecs = codecsOf(...tracked);
  }

  /** Frees the outputs so far, and the job's input unless it has been transferred. */
  free(input: Uint8Array): void {
    // A smaller output may be a slice of Node's shared pool, which Node pads. An untested Node may share larger ones too.
    const sharedBytesMax = 2 * Buffer.poolSize;
    const outputs = this.#outputs.splice(0).filter(({ buffer }) => isTestedNode && buffer.byteLength > sharedBytesMax);
    for (const bytes of [input, ...outputs]) {
      const buffer = bytes.buffer as ArrayBuffer;
      if (!buffer.detached) buffer.transfer(0);
    }
  }
}
