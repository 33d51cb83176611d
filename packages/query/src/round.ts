/** Rounds to a number of decimal places, which may be negative. As in SQL, halves round away from zero. */
export function round(value: number | bigint, places: number): number | bigint {
  // No double has a digit beyond these places.
  const shift = Math.max(-400, Math.min(400, places));
  if (typeof value === 'bigint') {
    const unit = 10n ** BigInt(Math.max(0, -shift));
    return ((value + (value < 0n ? -unit : unit) / 2n) / unit) * unit;
  }
  if (!Number.isFinite(value)) return value;
  const scaled = shifted(Math.abs(value), shift);
  return scaled > Number.MAX_SAFE_INTEGER ? value : Math.sign(value) * shifted(Math.round(scaled), -shift);
}

/** Moves the decimal point in the number's text, because multiplying would turn 1.005 into 100.49999999999999. */
function shifted(value: number, places: number): number {
  const [digits, exponent] = value.toExponential().split('e');
  return Number(`${digits}e${Number(exponent) + places}`);
}
