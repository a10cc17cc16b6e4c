// Renders the pages of the manual. Each Markdown token is converted to an element, so that page text is never interpreted as HTML.

import { CopyButton } from "../lib/copy.js";
import { prefix, to } from "../lib/route.js";
import { html } from "../vendor/preact.js";

/** @typedef {import("../vendor/marked.js").Token} Token */

/** Returns the anchor of a heading, as used in links between pages. @param {string} heading */
export const slug = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .trim()
    .replace(/\s/g, "-");

/**
 * Returns the console URL for a link in a page, or "" if the link does not point into the manual.
 * @param {string} link
 * @param {string} topic
 */
function target(link, topic) {
  const [, page, at] = link.match(/^(?:([\w.-]+)\.md)?(?:#(.*))?$/) ?? [];
  return page || at ? to("help", { topic: page || topic, at }) : "";
}

/** @param {{tokens?: Token[], topic: string}} props */
export function Markdown({ tokens = [], topic }) {
  return tokens.map((token) => draw(token, topic));
}

/** @param {Token} token @param {string} topic @returns {any} */
function draw(token, topic) {
  const inside = () => html`<${Markdown} tokens=${token.tokens} topic=${topic} />`;
  switch (token.type) {
    case "heading": {
      const id = slug(token.text);
      const name = html`<a class="anchor" href=${to("help", { topic, at: id })}>${inside()}</a>`;
      return token.depth === 1
        ? html`<h1 id=${id}>${name}</h1>`
        : token.depth === 2
          ? html`<h2 id=${id}>${name}</h2>`
          : html`<h3 id=${id}>${name}</h3>`;
    }
    case "paragraph":
      return html`<p>${inside()}</p>`;
    case "code":
      return html`<div class="block"><pre tabindex="0">${token.text}</pre><${CopyButton} text=${commands(token)} what="code" /></div>`;
    case "codespan":
      return html`<code>${token.text}</code>`;
    case "strong":
      return html`<strong>${inside()}</strong>`;
    case "em":
      return html`<em>${inside()}</em>`;
    case "link": {
      const inner = target(token.href, topic);
      if (inner) return html`<a href=${inner}>${inside()}</a>`;
      return /^https?:\/\//.test(token.href) ? html`<a href=${token.href} rel="noreferrer">${inside()}</a>` : inside();
    }
    case "image": // a file in the manual's directory
      return html`<img class="picture" src=${`${prefix}/console/manual/${encodeURIComponent(token.href)}`} alt=${token.text} loading="lazy" />`;
    case "list": {
      const items = token.items.map((/** @type {Token} */ item) => html`<li><${Markdown} tokens=${item.tokens} topic=${topic} /></li>`);
      return token.ordered ? html`<ol start=${token.start}>${items}</ol>` : html`<ul>${items}</ul>`;
    }
    case "table":
      return html`<div class="scroll" tabindex="0"><table>
        <thead><tr>${token.header.map((/** @type {Token} */ cell) => html`<th><${Markdown} tokens=${cell.tokens} topic=${topic} /></th>`)}</tr></thead>
        <tbody>${token.rows.map((/** @type {Token[]} */ row) => html`<tr>${row.map((cell) => html`<td><${Markdown} tokens=${cell.tokens} topic=${topic} /></td>`)}</tr>`)}</tbody>
      </table></div>`;
    case "blockquote":
      return html`<blockquote>${inside()}</blockquote>`;
    case "br":
      return html`<br />`;
    case "space":
    case "html": // HTML comments, such as the list of aliases
      return null;
  }
  return token.tokens ? inside() : token.text;
}

/** Returns the text to copy from a code block. For a terminal transcript, that is only the commands. @param {Token} token */
function commands(token) {
  if (token.lang !== "console") return token.text;
  const typed = token.text.split("\n").flatMap((line) => (line.startsWith("$ ") ? line.slice(2) : []));
  return typed.length ? typed.join("\n") : token.text;
}
