// Full-text search of the manual.

import { lexer } from "../vendor/marked.js";
import { slug } from "./markdown.js";

/** @typedef {import("../vendor/marked.js").Token} Token */

/**
 * A page of the manual, with the plain text of each section.
 * @typedef {{name: string, title: string, tokens: Token[], sections: Section[]}} Page
 * @typedef {{heading: string, at: string, aliases: string[], text: string}} Section
 * @typedef {{page: Page, section: Section, around: string}} Found
 */

/** Lists further topics that lead to a section, as in cmd/internal/help/manual.go. */
const aliasComment = /^<!-- aliases: (.*) -->$/m;

/** @param {{name: string, text: string}} page @returns {Page} */
export function readPage({ name, text }) {
  const tokens = lexer(text);
  const sections = /** @type {Section[]} */ ([]);
  for (const token of tokens) {
    const section = sections.at(-1);
    if (token.type === "heading") sections.push({ heading: plain(token).trim(), at: slug(token.text), aliases: [], text: "" });
    else if (token.type === "html") section?.aliases.push(...wordsOf(token.text.match(aliasComment)?.[1] ?? ""));
    else if (section) section.text += `${plain(token)} `;
  }
  return { name, title: sections[0]?.heading ?? name, tokens, sections };
}

/** Returns the text of a token as it is displayed, without markup or escapes. @param {Token} token @returns {string} */
function plain(token) {
  if (token.type === "html") return "";
  if (token.type === "table") return [...token.header, ...token.rows.flat()].map(plain).join(" ");
  if (token.type === "list") return ` ${token.items.map(plain).join(" ")}`;
  return token.tokens?.map(plain).join("") ?? token.text ?? " ";
}

/** @param {string} text */
export const wordsOf = (text) => text.toLowerCase().split(/\s+/).filter(Boolean);

/**
 * Returns the sections that contain all the words. Whole words come first, and among those, matches in the heading.
 * @param {Page[]} pages
 * @param {string} text
 * @returns {Found[]}
 */
export function search(pages, text) {
  const words = wordsOf(text);
  if (!words.length) return [];
  const has = (/** @type {string} */ where) => words.filter((word) => where.toLowerCase().includes(word)).length;
  const whole = (/** @type {string} */ where) => {
    const own = new Set(where.toLowerCase().split(/\W+/));
    return words.filter((word) => (/\W/.test(word) ? where.toLowerCase().includes(word) : own.has(word) || own.has(`${word}s`))).length;
  };
  const rank = (/** @type {Section} */ { heading, text }) => (whole(`${heading} ${text}`) * 100 + whole(heading)) * 100 + has(heading);
  return pages
    .flatMap((page) => page.sections.map((section) => ({ page, section, around: around(section.text, words) })))
    .filter(({ section }) => has(`${section.heading} ${section.text}`) === words.length)
    .sort((a, b) => rank(b.section) - rank(a.section));
}

/** Returns an excerpt around the first match. @param {string} text @param {string[]} words */
function around(text, words) {
  const flat = text.replace(/\s+/g, " ").trim();
  const first = Math.max(Math.min(...words.map((word) => flat.toLowerCase().indexOf(word)).filter((i) => i >= 0), flat.length) - 60, 0);
  const begin = first ? flat.indexOf(" ", first) + 1 : 0;
  return `${begin ? "… " : ""}${flat.slice(begin, begin + 180)}${begin + 180 < flat.length ? " …" : ""}`;
}
