// Draws the manual's pages. Their parts become elements one by one, so that no text of theirs is taken for HTML.

import { CopyButton } from "../lib/copy.js";
import { to } from "../lib/route.js";
import { html } from "../vendor/preact.js";

/** @typedef {import("../vendor/marked.js").Token} Token */

/** The id of a heading, as in links between pages. @param {string} heading */
export const slug = (heading) =>
  heading
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, "")
    .trim()
    .replace(/\s/g, "-");

/** Where a link of a page leads within the help; "" if that isn't a page of the manual. @param {string} link @param {string} topic */
function target(link, topic) {
  const [, page, at] = link.match(/^(?:([\w-]+)\.md)?(?:#(.*))?$/) ?? [];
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
    case "image": // a file beside the page
      return html`<img class="picture" src=${`/console/manual/${encodeURIComponent(token.href)}`} alt=${token.text} loading="lazy" />`;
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
    case "html": // remarks for machines
      return null;
  }
  return token.tokens ? inside() : token.text;
}

/** What is to be typed of a block: of a conversation at a prompt its commands alone. @param {Token} token */
function commands(token) {
  if (token.lang !== "console") return token.text;
  const typed = token.text.split("\n").flatMap((line) => (line.startsWith("$ ") ? line.slice(2) : []));
  return typed.length ? typed.join("\n") : token.text;
}
