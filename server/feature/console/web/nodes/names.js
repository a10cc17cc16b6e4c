// Displays node names, percent-decoded if the URL of the page has decode=1. Only the display changes: links, copied text and writes use
// the stored name.

import { visible, visiblePath } from "../lib/format.js";
import { go, here, to } from "../lib/route.js";
import { html, useEffect } from "../vendor/preact.js";

/** Reports whether the user has requested decoded names. */
export const decoding = () => here().query.decode === "1";

/** Returns a URL of the Nodes page that keeps the decoding choice. @param {Record<string, string | undefined>} query */
export const toNodes = (query) => to("nodes", { ...query, decode: decoding() ? "1" : undefined });

/** The characters that are blank or look like a space, in addition to those that `visible` escapes. */
const blanks = /(?! )[\p{Zs}\p{Default_Ignorable_Code_Point}]/gu;

/**
 * Returns the decoded form of a name, with invisible characters escaped. It returns undefined if decoding is off, or if the name is not
 * valid percent-encoded UTF-8. A name is decoded once and completely, or not at all.
 * @param {string} name
 */
export function decoded(name) {
  if (!name.includes("%") || !decoding()) return undefined;
  try {
    return visiblePath(decodeURIComponent(name)).replace(blanks, (c) => `\\u{${c.codePointAt(0)?.toString(16)}}`);
  } catch {
    return undefined;
  }
}

/** Returns the percent-encoded form of typed text if decoding is on and the form differs. @param {string} [text] */
export function encoded(text = "") {
  const other = encodeURIComponent(text.toWellFormed());
  return decoding() && other !== text && !text.includes("%") ? other : undefined;
}

/** Returns a name as screen readers announce it. @param {string} name */
export function spoken(name) {
  const text = decoded(name);
  return text === undefined ? visiblePath(name) : `${text} (decoded)`;
}

/** Shortens a text in the middle, because names often differ only at the end. @param {string} text @param {number} max */
function short(text, max) {
  const letters = [...text];
  const half = Math.floor(max / 2);
  return letters.length > max ? `${letters.slice(0, half - 1).join("")}…${letters.slice(-half).join("")}` : text;
}

const maxPieces = 200; // each piece becomes an element

/** Lets a long name wrap after the separators of a URL instead of within its words. @param {string} text */
function wrappable(text) {
  const pieces = text.split(/(?<=[/?&,;]|%2F|%3F|%26|%2C)/i);
  return pieces.length > maxPieces ? text : pieces.map((piece, i) => [i > 0 && html`<wbr />`, piece]);
}

/**
 * Displays one name. A decoded name has a frame, so that it cannot pass for another node's name and its slashes are not read as path
 * separators. max limits the number of characters; a decoded name may fill three lines of that length.
 * @param {{name: string, max?: number}} props
 */
export function Name({ name, max = Number.POSITIVE_INFINITY }) {
  const text = decoded(name);
  if (text === undefined) {
    const shown = visiblePath(name);
    return html`<bdi dir="ltr" data-stored=${shown === visible(name) ? undefined : name}>${wrappable(short(shown, max))}</bdi>`;
  }
  return html`<bdi dir="ltr" class="decoded" data-stored=${name} title=${`Decoded from ${visiblePath(name)}`}>${wrappable(short(text, 3 * max))}</bdi>`;
}

/** Displays a path. It wraps between names, and within a name only if the name is longer than a line. @param {{path: string}} props */
export function Path({ path }) {
  if (path === "/") return "/";
  const names = path.split("/");
  const last = names.length - 1;
  return names.map(
    (name, i) => name && html`<span class="segment">${i === 1 && !names[0] && "/"}<${Name} name=${name} />${i < last && "/"}</span>`,
  );
}

/** A link to a node. @param {{path: string}} props */
export const NodeLink = ({ path }) => html`<a class="mono" href=${toNodes({ path })}><${Path} path=${path} /></a>`;

/** The checkbox that turns decoding on and off. */
export function DecodeSwitch() {
  const changed = () => {
    const { page, query } = here();
    go(to(page, { ...query, decode: decoding() ? undefined : "1" }), true);
  };
  return html`<label class="check dim" title="Show percent-encoded names, such as Dubbo's, in decoded form">
    <input type="checkbox" checked=${decoding()} onChange=${changed} />Decode names
  </label>`;
}

/** Makes the browser copy the stored form of each selected name that is decoded or has escaped spaces, while the calling page is shown. */
export function useStoredCopies() {
  useEffect(() => {
    document.addEventListener("copy", copyStored);
    return () => document.removeEventListener("copy", copyStored);
  }, []);
}

/** @param {ClipboardEvent} event */
function copyStored(event) {
  const selection = getSelection();
  if (!selection?.rangeCount || selection.isCollapsed || document.activeElement?.matches("textarea, input:not([type=checkbox])")) return;
  const range = selection.getRangeAt(0);
  const names = [...document.querySelectorAll("[data-stored]")].filter((name) => range.intersectsNode(name));
  if (!names.length) return;
  // The stored names take the place of the decoded ones while the browser converts the selection to text, which keeps its line breaks.
  const shown = names.map((name) => [...name.childNodes]);
  for (const name of names) {
    if (name.contains(range.startContainer)) range.setStartBefore(name);
    if (name.contains(range.endContainer)) range.setEndAfter(name);
    name.replaceChildren(name.getAttribute("data-stored") ?? "");
  }
  event.clipboardData?.setData("text/plain", selection.toString());
  event.preventDefault();
  for (const [i, name] of names.entries()) name.replaceChildren(...shown[i]);
}
