// The letters that mark the type of a node in the tree, and their legend.

import { html } from "../vendor/preact.js";

/** @typedef {import("./tree-load.js").Child} Child */

/** @type {Record<string, string>} */
const words = { E: "ephemeral", C: "container", T: "TTL", S: "sequential" };
const kinds = { ephemeral: "E", container: "C", ttl: "T" };

/** @param {Child} child */
export function marksOf(child) {
  const marks = child.kind ? [kinds[child.kind]] : [];
  // A Dubbo URL ends with a timestamp, which is not a sequence number.
  if (/\d{10}$/.test(child.name) && !/(=|%3D)\d{13}$/.test(child.name)) marks.push("S");
  return marks;
}

/** Returns the marks that apply to every child. The legend shows them once, instead of each row. @param {Child[]} children */
export const commonMarks = (children) =>
  children.length > 1 ? marksOf(children[0]).filter((mark) => children.every((child) => marksOf(child).includes(mark))) : [];

/** @param {{mark: string}} props */
export const Mark = ({ mark }) => html`<abbr class="kind" title=${words[mark]}>${mark}</abbr>`;

/** @param {{nodes: Child[]}} props */
export function Legend({ nodes }) {
  const common = commonMarks(nodes);
  return [...new Set(nodes.flatMap(marksOf))].map(
    (mark) => html`<span>${common.includes(mark) ? "all" : html`<${Mark} mark=${mark} />`} ${words[mark]}</span>`,
  );
}
