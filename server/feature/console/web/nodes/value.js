// Converts values between bytes and text, without any rendering. Data that the user did not edit is written back byte for byte.

import { get } from "../lib/api.js";

/** Decodes a base64 field of a JSON response. @param {string | null} text */
export const bytesOf = (text) => Uint8Array.from(atob(text ?? ""), (c) => c.charCodeAt(0));

/** @param {Uint8Array} bytes */
export function base64Of(bytes) {
  let text = "";
  for (let i = 0; i < bytes.length; i += 8192) text += String.fromCharCode(...bytes.subarray(i, i + 8192));
  return btoa(text);
}

/**
 * A decoded value and its detected format. `zipped` is the number of gzip layers around it. `text` is undefined for a binary value.
 * @typedef {{bytes: Uint8Array, zipped: number, text?: string, format: Format, cut: boolean}} Opened
 * @typedef {"text" | "json" | "yaml" | "xml" | "hex"} Format
 */

/** The maximum size of a decompressed value, in bytes. */
const maxUnzipped = 8 << 20;
const maxLayers = 3;
/** The size of the chunks to decompress. The browser expands each chunk completely, by a factor of up to 1000, before it can be stopped. */
const chunkSize = 4096;

/** The maximum number of characters and of lines of a text that is parsed, pretty-printed or edited. */
const [maxLength, maxLines] = [2 << 20, 100_000];

/** Reports whether a text has more than limit lines. @param {string} text @param {number} limit */
export const hasMoreLines = (text, limit) => text.split(/\r\n?|\n/, limit + 1).length > limit;

/** Reports whether a text would make a text field unresponsive. @param {string} text */
export const tooLargeToEdit = (text) => text.length > maxLength || hasMoreLines(text, maxLines);

/**
 * Decompresses a value and detects its format.
 * @param {Uint8Array} stored
 * @param {boolean} cut whether stored is only the beginning of the value
 * @returns {Promise<Opened>}
 */
export async function open(stored, cut) {
  let bytes = stored;
  let zipped = 0;
  while (zipped < maxLayers && bytes[0] === 0x1f && bytes[1] === 0x8b) {
    const inner = await unzip(bytes);
    if (!inner.bytes.length || (inner.broken && !cut)) break;
    bytes = inner.bytes;
    cut = inner.cut || inner.broken;
    zipped++;
  }
  const text = textOf(bytes, cut);
  /** @type {Format} */
  let format = "text";
  if (text === undefined || text.includes("\0")) format = "hex";
  else if (!cut && text.length <= maxLength) format = await formatOf(text);
  return { bytes, zipped, text, format, cut };
}

/** @param {Uint8Array} bytes */
async function unzip(bytes) {
  const reader = stream(bytes).pipeThrough(new DecompressionStream("gzip")).getReader();
  /** @type {Uint8Array[]} */
  const parts = [];
  let size = 0;
  let broken = false;
  while (size < maxUnzipped) {
    const { done, value } = await reader.read().catch(() => {
      broken = true;
      return { done: true, value: undefined };
    });
    if (done || !value) return { bytes: joined(parts, size), broken, cut: false };
    parts.push(value);
    size += value.length;
  }
  reader.cancel();
  return { bytes: joined(parts, size).subarray(0, maxUnzipped), broken: false, cut: true };
}

/** @param {Uint8Array} bytes @param {number} layers */
export async function zip(bytes, layers) {
  for (let i = 0; i < layers; i++) {
    const zipped = stream(bytes).pipeThrough(new CompressionStream("gzip"));
    bytes = new Uint8Array(await new Response(zipped).arrayBuffer());
  }
  return bytes;
}

/** @param {Uint8Array} bytes */
function stream(bytes) {
  let at = 0;
  return new ReadableStream({
    pull(controller) {
      if (at >= bytes.length) return controller.close();
      controller.enqueue(bytes.slice(at, at + chunkSize));
      at += chunkSize;
    },
  });
}

/** @param {Uint8Array[]} parts @param {number} size */
function joined(parts, size) {
  const all = new Uint8Array(size);
  let at = 0;
  for (const part of parts) {
    all.set(part, at);
    at += part.length;
  }
  return all;
}

/** Decodes UTF-8, or returns undefined if the bytes are not valid UTF-8. @param {Uint8Array} bytes @param {boolean} [cut] */
export function textOf(bytes, cut = false) {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes, { stream: cut });
  } catch {
    return undefined;
  }
}

/** @param {string} text @returns {Promise<Format>} */
async function formatOf(text) {
  const first = text.trimStart()[0] ?? "";
  if ("{[".includes(first) && first) return isJSON(text) ? "json" : "text";
  if (first !== "<" && !/^[ \t]*([^\s:]+:(\s|$)|- |#|---)/m.test(text)) return "text";
  const answer = await get("/console/api/check", { body: { before: text, after: text } }).catch(() => ({ format: "text" }));
  return answer.format;
}

/** @param {string} text */
export function isJSON(text) {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

const jsonToken = /"[^"\\]*(?:\\.[^"\\]*)*"|[{}[\],:]|[^\s{}[\],:"]+/g;
const deepest = 40; // maximum indentation depth; without it the output would grow quadratically

/**
 * Pretty-prints JSON, keeping each number and string exactly as written. If the result would be too large, it returns the text unchanged.
 * @param {string} text valid JSON
 */
export function indent(text) {
  const tokens = text.match(jsonToken) ?? [];
  const out = [];
  let depth = 0;
  let lines = 0;
  const line = () => {
    lines++;
    return `\n${"  ".repeat(Math.min(depth, deepest))}`;
  };
  for (let i = 0; i < tokens.length; i++) {
    if (lines > maxLines) return text;
    const token = tokens[i];
    if (token === "{" || token === "[") {
      if (tokens[i + 1] === "}" || tokens[i + 1] === "]") {
        out.push(token, tokens[++i]);
        continue;
      }
      const end = token === "[" ? shortList(tokens, i) : 0;
      if (end) {
        out.push(...tokens.slice(i, end + 1).map((one) => (one === "," ? ", " : one)));
        i = end;
        continue;
      }
      depth++;
      out.push(token, line());
    } else if (token === "}" || token === "]") {
      depth--;
      out.push(line(), token);
    } else if (token === ",") out.push(token, line());
    else if (token === ":") out.push(": ");
    else out.push(token);
  }
  const indented = out.join("");
  return indented.length > maxLength ? text : indented;
}

/**
 * Returns the index of an array's closing bracket if the array is short and has no nested arrays or objects, and 0 otherwise. Such an array
 * is printed on one line.
 * @param {string[]} tokens
 * @param {number} at
 */
function shortList(tokens, at) {
  let length = 0;
  for (let i = at + 1; length < 60; i++) {
    if (tokens[i] === "]") return i;
    if ("{[".includes(tokens[i])) return 0;
    length += tokens[i].length + 1;
  }
  return 0;
}

/** Formats JSON on one line, with space after each comma and colon. @param {string} text valid JSON @param {string} space */
const inLine = (text, space) => (text.match(jsonToken) ?? []).map((t) => (t === "," || t === ":" ? t + space : t)).join("");

/**
 * Returns the text to show in the editor, and a function that converts the edited text to the text to store. The conversion preserves the
 * original line endings and the spacing of single-line JSON.
 * @param {string} text
 * @param {Format} format
 * @returns {{shown: string, stored: (edited: string) => string}}
 */
export function editable(text, format) {
  if (format === "json" && !text.includes("\n")) {
    for (const space of ["", " "]) {
      if (inLine(text, space) === text)
        return { shown: indent(text), stored: (edited) => (isJSON(edited) ? inLine(edited, space) : edited) };
    }
  }
  const shown = text.replace(/\r\n?/g, "\n"); // a textarea normalizes line endings in the same way
  if (shown === text) return { shown, stored: (edited) => edited };
  return { shown, stored: (edited) => withEnds(text, edited) };
}

/**
 * Restores the original endings of unchanged lines. Changed lines get the most common ending.
 * @param {string} text
 * @param {string} edited
 */
function withEnds(text, edited) {
  const old = text.match(/[^\r\n]*(?:\r\n|\r|\n)|[^\r\n]+$/g) ?? [];
  const lines = edited.match(/[^\n]*\n|[^\n]+$/g) ?? [];
  const same = (/** @type {string | undefined} */ a, /** @type {string | undefined} */ b) =>
    a !== undefined && b !== undefined && a.replace(/\r\n?$/, "\n") === b;
  const usual = old.filter((line) => line.endsWith("\r\n")).length * 2 >= old.length ? "\r\n" : "\n";
  let head = 0;
  while (same(old[head], lines[head])) head++;
  let tail = 0;
  while (tail < Math.min(old.length, lines.length) - head && same(old.at(-1 - tail), lines.at(-1 - tail))) tail++;
  const middle = lines.slice(head, lines.length - tail).map((line) => line.replace(/\n$/, usual));
  return [...old.slice(0, head), ...middle, ...old.slice(old.length - tail)].join("");
}

/**
 * Returns a hex dump with offsets and an ASCII column.
 * @param {Uint8Array} bytes
 * @param {number} width bytes per line
 * @param {number} from the offset of the bytes in the value
 */
export function hexDump(bytes, width, from) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += width) {
    const part = bytes.subarray(at, at + width);
    const text = String.fromCharCode(...part).replace(/[^\x20-\x7e]/g, "·");
    lines.push(`${(from + at).toString(16).padStart(6, "0")}  ${hexLine(part).padEnd(3 * width - 1)}  ${text}`);
  }
  return lines.join("\n");
}

/** @param {Uint8Array} bytes */
const hexLine = (bytes) => Array.from(bytes, (b) => b.toString(16).padStart(2, "0")).join(" ");

/** Returns only the hex digits, for editing. @param {Uint8Array} bytes */
export function hexOf(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 16) lines.push(hexLine(bytes.subarray(at, at + 16)));
  return lines.join("\n");
}

/** Parses the format of hexOf. An error names the invalid line. @param {string} text */
export function fromHex(text) {
  for (const [i, line] of text.split("\n").entries()) {
    const digits = line.replace(/\s/g, "");
    if (!/^[0-9a-f]*$/i.test(digits)) throw new Error(`Line ${i + 1} contains a character that is not a hexadecimal digit.`);
    if (digits.length % 2) throw new Error(`Line ${i + 1} has an odd number of digits. Each byte requires two.`);
  }
  return Uint8Array.from(text.replace(/\s/g, "").match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}
