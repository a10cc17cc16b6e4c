// The read-only view of a value.

import { CopyButton } from "../lib/copy.js";
import { bytes, noun, visible } from "../lib/format.js";
import { html, useEffect, useMemo, useState } from "../vendor/preact.js";
import { hasMoreLines, hexDump, indent } from "./value.js";

/** @typedef {import("./value.js").Opened} Opened @typedef {import("./value.js").Format} Format */

const maxColored = 100_000; // maximum characters to highlight, because each token becomes an element
const maxTokens = 20_000; // tokens to highlight; the rest of the text is plain
const maxUnsplitLines = 10_000; // a text with more lines is drawn in blocks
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

/** Splits a long text into blocks at line boundaries, so that the browser lays out only the visible blocks. @param {string} text */
function blocks(text) {
  const maxLength = 8192; // characters
  const out = [];
  for (let at = 0; at < text.length; ) {
    let end = at + maxLength < text.length ? at + text.slice(at, at + maxLength + 1).lastIndexOf("\n") : text.length;
    if (end <= at) end = at + maxLength;
    out.push(text.slice(at, end));
    at = text[end] === "\n" ? end + 1 : end;
  }
  return out;
}

/** @param {{text: string, format: Format}} props */
function Colored({ text, format }) {
  if (text.length > maxColored || hasMoreLines(text, maxUnsplitLines)) {
    return blocks(text).map((block) => html`<div class="block"><${Plain} text=${block} marks=${50} /></div>`);
  }
  if (format === "text" || format === "hex") return html`<${Plain} text=${text} />`;
  const out = [];
  let at = 0;
  let colored = 0;
  for (const found of text.matchAll(tokens[format])) {
    if (++colored > maxTokens) break;
    if (found.index > at) out.push(html`<${Plain} text=${text.slice(at, found.index)} />`);
    const kind = found.slice(1).findIndex((group) => group !== undefined);
    out.push(html`<span class=${classes[kind]}><${Plain} text=${found[0]} /></span>`);
    at = found.index + found[0].length;
  }
  out.push(html`<${Plain} text=${text.slice(at)} />`);
  return out;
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
  const saved = async () => download(path, await whole());
  const notes = [bytes(size)];
  if (value.zipped) notes.push(`gzip, ${bytes(value.bytes.length)} uncompressed`);
  if (windows) notes.push("CRLF line endings");
  return html`
    ${size === 0 ? html`<p class="dim">The node has no value.</p>` : html`<pre class="value" tabindex="0" aria-label="Value"><${Colored} text=${shown.slice(0, maxShown)} format=${form} /></pre>`}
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
