// Line numbers for the value view and the editor. A number is an empty element at the start of its line, which the style sheet draws in the
// margin. It therefore moves with its line when earlier lines wrap, and is not part of the text that is copied or read aloud.

import { html, useEffect, useLayoutEffect, useMemo, useRef, useState } from "../vendor/preact.js";

const maxBlockLines = 200;
/** The editor does not wrap a text with more characters. All its lines then have one height, so its copy needs no complete layout. */
const maxWrapped = 100_000;

/** @param {string} text */
function newlines(text) {
  let n = 0;
  for (let at = text.indexOf("\n"); at >= 0; at = text.indexOf("\n", at + 1)) n++;
  return n;
}

/** Returns the style that makes the margin wide enough for the line numbers of a text. @param {string} text */
export const marginFor = (text) => ({ "--digits": String(Math.max(2, String(newlines(text) + 1).length)) });

/**
 * Returns a function that draws consecutive pieces of a text, with a number at the start of each line.
 * @param {(text: string) => any} draw draws text that lies within one line
 * @param {number} [line] the number of the first line
 * @param {boolean} [continued] whether the first piece continues a line that already has its number
 */
export function numbering(draw, line = 1, continued = false) {
  return (/** @type {string} */ piece) =>
    (piece.match(/[^\n]*\n|[^\n]+/g) ?? []).map((text) => {
      const number = !continued && html`<span class="line-number" data-line=${line} aria-hidden="true"></span>`;
      continued = !text.endsWith("\n");
      if (!continued) line++;
      return [number, draw(text)];
    });
}

/** @typedef {{text: string, line: number, continued: boolean}} Piece */

/**
 * Splits a text at line boundaries. Only a line with more than maxLength characters is split within itself.
 * @param {string} text @param {number} maxLength
 */
function split(text, maxLength) {
  /** @type {Piece[]} */
  const pieces = [];
  for (let at = 0, line = 1; at < text.length;) {
    let end = at;
    let lines = 0;
    for (; lines < maxBlockLines && end < text.length; lines++) {
      const next = text.indexOf("\n", end) + 1 || text.length;
      if (next - at > maxLength) break;
      end = next;
    }
    if (!lines) end = at + maxLength - (text.slice(at + maxLength - 1, at + maxLength).isWellFormed() ? 0 : 1);
    pieces.push({ text: text.slice(at, end), line, continued: at > 0 && text[at - 1] !== "\n" });
    line += lines;
    at = end;
  }
  return pieces;
}

/**
 * Draws a text of any size in blocks. A block gets its numbers when it comes near the visible part of the scrolling parent element, so the
 * number of elements does not grow with the number of lines. drawing returns the function that draws the text of one block.
 * @param {{text: string, maxLength: number, drawing: () => (text: string) => any, numbered?: boolean}} props
 */
export function Blocks({ text, maxLength, drawing, numbered = true }) {
  return useMemo(
    () => split(text, maxLength).map((piece, i) => html`<${Block} ...${piece} first=${i === 0} drawing=${drawing} numbered=${numbered} />`),
    [text, numbered],
  );
}

/** @param {Piece & {first: boolean, drawing: () => (text: string) => any, numbered: boolean}} props */
function Block({ text, line, continued, first, drawing, numbered }) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const [near, setNear] = useState(first);
  useEffect(() => {
    if (near || !box.current) return;
    const options = { root: box.current.parentElement, rootMargin: "100% 0px" };
    const observer = new IntersectionObserver((entries) => entries.some((entry) => entry.isIntersecting) && setNear(true), options);
    observer.observe(box.current);
    return () => observer.disconnect();
  }, [near]);
  return useMemo(
    () => html`<div class="lines lazy" ref=${box} style=${{ "--lines": String(newlines(text)), "--length": String(text.length) }}>
      ${near && numbered ? numbering(drawing(), line, continued)(text) : drawing()(text)}
    </div>`,
    [text, line, continued, near, numbered],
  );
}

/**
 * A textarea with line numbers. The numbers belong to an invisible copy of the text that lies on top of the textarea, and wraps and scrolls
 * as it does. The remaining properties go to the textarea.
 * @param {{value: string, field: {current: HTMLTextAreaElement | null}}} props
 */
export function NumberedField({ value, field, ...rest }) {
  const copy = useRef(/** @type {HTMLElement | null} */ (null));
  const align = () => {
    if (copy.current && field.current) copy.current.scrollTop = field.current.scrollTop;
  };
  useLayoutEffect(align, [value]);
  return html`<div class=${value.length > maxWrapped ? "numbered-field unwrapped" : "numbered-field"} style=${marginFor(value)}>
    <textarea ref=${field} value=${value} onScroll=${align} ...${rest}></textarea>
    <div class="text-copy" ref=${copy} aria-hidden="true">
      <${Blocks} text=${`${value}\n`} maxLength=${Number.POSITIVE_INFINITY} drawing=${() => String} />
    </div>
  </div>`;
}
