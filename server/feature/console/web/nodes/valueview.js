// The read-only view of a value.

import { CopyButton } from "../lib/copy.js";
import { bytes, noun, visible } from "../lib/format.js";
import { html, useEffect, useMemo, useState } from "../vendor/preact.js";
import { Blocks, marginFor, numbering } from "./linenumbers.js";
import { hasMoreLines, hexDump, indent } from "./value.js";

/** @typedef {import("./value.js").Opened} Opened @typedef {import("./value.js").Format} Format */

const maxColored = 100_000; // maximum characters to highlight, because each token becomes an element
const maxTokens = 20_000; // tokens to highlight; the rest of the text is plain
const maxUnsplitLines = 10_000; // a text with more lines is drawn in blocks
const maxBlockLength = 8192; // characters in a block; the browser lays out only the visible blocks
const maxShown = 1 << 20; // characters to draw
const maxHex = 32 << 10; // bytes per page of the hex view
const maxMarks = 2000;

const names = { text: "Text", json: "JSON", yaml: "YAML", xml: "XML", hex: "Hex" };

/**
 * Displays text with control characters, invisible characters and bidirectional marks escaped. The escapes are highlighted if there are fewer
 * than marks of them, because each highlight becomes an element.
 * @param {{text: string, marks?: number}} props
 */
export function Plain({ text, marks = maxMarks }) {
  const parts = text.split(/((?!\n|\t)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}])/u, 2 * marks);
  if (parts.length === 2 * marks) return text.replace(/(?!\n|\t)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, visible);
  return parts.map((part, i) => (i % 2 ? html`<span class="mark">${visible(part)}</span>` : part));
}

/**
 * Syntax highlighting patterns. The groups match, in order: a key, a string, a number or keyword, and punctuation or a comment. To keep the
 * time linear, a repetition that can start inside another match attempt must either be bounded or be unable to fail.
 */
const tokens = {
  json: /("[^"\\]*(?:\\.[^"\\]*)*"(?=\s*:))|("[^"\\]*(?:\\.[^"\\]*)*")|([^\s{}[\],:"]+)|([{}[\],:]+)/g,
  yaml: /(^[ \t]*(?:- +)*[^\s#:'"-][^#:\n]{0,200}(?=:(?:\s|$)))|("[^"\n]*"|'[^'\n]*')|(\b(?:true|false|null|\d[\d.]{0,40})(?=[ \t]*(?:$|,|#)))|((?:^|\s)#.*$)/gm,
  xml: /(<\/?[\w:.-]+|\/?>)|("[^"<]*"|'[^'<]*')|(&[#\w]+;)|(<!--[\s\S]*?(?:-->|$)|<[?!][^>]*>?)/g,
};
const classes = ["key", "string", "word", "dim"];

/** Returns a function that draws pieces of one text, and highlights at most about marks escapes in all of them. @param {number} marks */
function escaping(marks) {
  return (/** @type {string} */ text) => {
    const drawn = Plain({ text, marks: Math.max(1, marks) });
    marks -= typeof drawn === "string" ? marks : (drawn.length - 1) / 2;
    return drawn;
  };
}

/** Displays a value with line numbers. A hex dump has offsets instead. @param {{text: string, format: Format}} props */
function Colored({ text, format }) {
  if (text.length > maxColored || hasMoreLines(text, maxUnsplitLines)) {
    return html`<${Blocks} text=${text} maxLength=${maxBlockLength} drawing=${() => escaping(50)} numbered=${format !== "hex"} />`;
  }
  if (format === "hex") return html`<${Plain} text=${text} />`;
  const draw = numbering(escaping(maxMarks));
  const out = [];
  let at = 0;
  let colored = 0;
  for (const found of format === "text" ? [] : text.matchAll(tokens[format])) {
    if (++colored > maxTokens) break;
    if (found.index > at) out.push(draw(text.slice(at, found.index)));
    const kind = found.slice(1).findIndex((group) => group !== undefined);
    out.push(html`<span class=${classes[kind]}>${draw(found[0])}</span>`);
    at = found.index + found[0].length;
  }
  out.push(draw(text.slice(at)));
  return html`<div class="lines">${out}</div>`;
}

/** Downloads bytes as a file. @param {string} path its last component becomes the file name @param {Uint8Array} data */
export function download(path, data) {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([/** @type {Uint8Array<ArrayBuffer>} */ (data)]));
  link.download = path.slice(path.lastIndexOf("/") + 1).replace(/[^\w.@-]+/g, "_") || "value";
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/**
 * Displays a value with a choice of formats. whole loads the complete value if the response was truncated.
 * @param {{path: string, value: Opened, size: number, whole: () => Promise<Uint8Array>, more?: () => void, children?: any}} props
 */
export function ValueView({ path, value, size, whole, more, children }) {
  const [chosen, setChosen] = useState(/** @type {Format | ""} */ (""));
  const [hexAt, setHexAt] = useState(0);
  useEffect(() => {
    setChosen("");
    setHexAt(0);
  }, [path]);
  /** @type {Format[]} */
  const forms = ["text", "hex"];
  if (value.format !== "text" && value.format !== "hex") forms.unshift(value.format);
  if (value.text === undefined) forms.shift();
  const form = forms.includes(/** @type {Format} */ (chosen)) ? /** @type {Format} */ (chosen) : value.format;
  const windows = value.text?.includes("\r\n") && !/[^\r]\n|\r(?!\n)/.test(value.text);
  const shown = useMemo(() => {
    if (form === "hex") return hexDump(value.bytes.subarray(hexAt, hexAt + maxHex), innerWidth < 700 ? 8 : 16, hexAt);
    const text = windows ? value.text?.replaceAll("\r\n", "\n") : value.text;
    return form === "json" && !text?.includes("\n") ? indent(text ?? "") : (text ?? "");
  }, [value, form, hexAt]);
  const view = useMemo(() => {
    const text = shown.slice(0, maxShown);
    return html`<pre class=${form === "hex" ? "value" : "value numbered"} style=${marginFor(text)} tabindex="0" aria-label="Value"><${Colored} text=${text} format=${form} /></pre>`;
  }, [shown, form]);
  const saved = async () => download(path, await whole());
  const notes = [bytes(size)];
  if (value.zipped) notes.push(`gzip, ${bytes(value.bytes.length)} uncompressed`);
  if (windows) notes.push("CRLF line endings");
  return html`
    ${size === 0 ? html`<p class="dim">The node has no value.</p>` : view}
    ${shown.length > maxShown && html`<p class="dim">Only the first ${noun(maxShown, "character")} are shown. Download the value to see the rest.</p>`}
    ${value.cut && html`<p class="dim">Only the beginning of the value is shown. ${more && html`<button type="button" class="link" onClick=${more}>Show all ${bytes(size)}</button>`}</p>`}
    ${
      form === "hex" &&
      value.bytes.length > maxHex &&
      html`<p class="row">
      <button type="button" disabled=${!hexAt} onClick=${() => setHexAt(hexAt - maxHex)}>Previous</button>
      <button type="button" disabled=${hexAt + maxHex >= value.bytes.length} onClick=${() => setHexAt(hexAt + maxHex)}>Next</button>
      <span class="dim">offset ${noun(hexAt, "byte")}</span>
    </p>`
    }
    <p class="row">
      ${children}
      ${
        size > 0 &&
        html`<label class="only-readers" for="form">Show as</label>
      <select id="form" value=${form} onChange=${(/** @type {any} */ event) => setChosen(event.target.value)}>
        ${forms.map((one) => html`<option value=${one}>${names[one]}</option>`)}
      </select>
      <${CopyButton} text=${form === "hex" ? shown : (value.text ?? shown)} what="value" />
      <button type="button" onClick=${saved}>Download</button>`
      }
      <span class="dim">${notes.join(" · ")}</span>
    </p>`;
}
