/**
 * A table-driven CRC-32 (IEEE 802.3) for browsers and the simulator; Node uses it only for short inputs. It
 * also combines the CRCs of two adjacent ranges, so that bytes with a known CRC are not read again.
 */
import type { Checksum } from '../ports/ports.ts';

const polynomial = 0xedb88320;

export const tableChecksum: Checksum = { crc32: tableCrc(polynomial) };

/** Returns the 32-bit CRC function of a polynomial, which is given with its bits reversed. */
export function tableCrc(reversed: number): Checksum['crc32'] {
  const table = new Uint32Array(256).map((_, index) => {
    let value = index;
    for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ reversed : value >>> 1;
    return value;
  });
  return (bytes, seed = 0) => {
    let crc = ~seed;
    for (let i = 0; i < bytes.length; i++) crc = (table[(crc ^ (bytes[i] as number)) & 0xff] as number) ^ (crc >>> 8);
    return ~crc >>> 0;
  };
}

/**
 * Computes the CRC-32 of two adjacent ranges from their CRCs and the length of the second.
 *
 * A CRC is the remainder of dividing the bytes, as a polynomial over GF(2), by the CRC polynomial. Each appended byte
 * multiplies the preceding ones by x^8, so the result is first * x^(8 * length) + second. The initial and final
 * inversions cancel out. It costs about as much as a CRC of 3 KiB, whatever the length.
 */
export function combineCrc32(first: number, second: number, secondLength: number): number {
  return (multiply(powerOfX(8 * secondLength), first) ^ second) >>> 0;
}

/** Bit 31 is the coefficient of x^0, as in every reflected (LSB-first) CRC. */
const one = 0x8000_0000;

function multiply(a: number, b: number): number {
  let product = 0;
  let shifted = b;
  for (let bits = a; bits !== 0; bits <<= 1) {
    product ^= shifted & (bits >> 31);
    shifted = (shifted >>> 1) ^ (polynomial & -(shifted & 1));
  }
  return product;
}

/** Index k holds x^(2^k), which covers exponents up to 2^53. */
const squares = new Int32Array(53);
squares[0] = one >>> 1;
for (let k = 1; k < squares.length; k++) {
  const root = squares[k - 1] as number;
  squares[k] = multiply(root, root);
}

function powerOfX(exponent: number): number {
  let power = one | 0;
  for (let k = 0, rest = exponent; rest > 0; k++, rest = Math.floor(rest / 2)) {
    if (rest % 2 === 1) power = multiply(squares[k] as number, power);
  }
  return power;
}
