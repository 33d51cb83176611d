/**
 * The frame, colors and text that all charts share. A chart has its own background and follows `prefers-color-scheme`,
 * so it suits light and dark pages.
 */
export const width = 900;
export const margin = 24;

const sharedStyle = `
  .page { fill: #ffffff; stroke: #d0d7de; }
  text { font: 12px system-ui, "Segoe UI", "DejaVu Sans", sans-serif; fill: #1f2328; }
  .title { font-size: 18px; font-weight: 600; }
  .group { font-weight: 600; }
  .muted { fill: #59636e; }
  .line { stroke: #d0d7de; }
  .ours { fill: #0f6cbd; }
  .other { fill: #8c96a3; }
  @media (prefers-color-scheme: dark) {
    .page { fill: #12171d; stroke: #3d444d; }
    text { fill: #e6edf3; }
    .muted { fill: #9aa4af; }
    .line { stroke: #3d444d; }
    .ours { fill: #4ba3f5; }
    .other { fill: #737e8a; }
  }`;

interface Page {
  readonly title: string;
  readonly subtitle: string;
  readonly footer: string;
  readonly height: number;
  /** More CSS rules. */
  readonly style?: string;
}

export function drawPage({ title, subtitle, footer, height, style = '' }: Page, parts: readonly string[]): string {
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" role="img">`,
    `<title>${escapeXml(title)}</title>`,
    `<style>${sharedStyle}${style}\n</style>`,
    `<rect class="page" x="0.5" y="0.5" width="${width - 1}" height="${height - 1}" rx="8"/>`,
    text({ x: margin, y: 36, words: title, classes: 'title' }),
    text({ x: margin, y: 56, words: subtitle, classes: 'muted' }),
    ...parts,
    text({ x: margin, y: height - 20, words: footer, classes: 'muted' }),
    '</svg>\n',
  ].join('\n');
}

interface Text {
  readonly x: number;
  readonly y: number;
  readonly words: string;
  readonly classes: string;
  readonly anchor?: 'middle' | 'end';
}

export function text({ x, y, words, classes, anchor }: Text): string {
  const style = classes === '' ? '' : ` class="${classes}"`;
  const side = anchor === undefined ? '' : ` text-anchor="${anchor}"`;
  return `<text${style} x="${round(x)}" y="${round(y)}"${side}>${escapeXml(words)}</text>`;
}

export function round(value: number): string {
  return String(Math.round(value * 10) / 10);
}

function escapeXml(words: string): string {
  return words.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;');
}
