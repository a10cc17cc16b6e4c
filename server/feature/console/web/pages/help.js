// The Help page: the manual of the running version, and every setting with its effective value.

import { Markdown } from "../help/markdown.js";
import { readPage, search, wordsOf } from "../help/search.js";
import { get } from "../lib/api.js";
import { noun, visible } from "../lib/format.js";
import { go, to } from "../lib/route.js";
import { Problem, useAnswer } from "../lib/widgets.js";
import { html, useEffect } from "../vendor/preact.js";

/** @typedef {import("../help/search.js").Page} Page */
/** @typedef {{key: string, value: string, source: string, group: string, range: string, default: string, effect: string, variable: string}} Setting */

const settingsTopic = "settings";
const indexTopic = "README";
const defaultTopic = "getting-started";

/**
 * Returns the page with the given topic or alias. An alias never hides another page or the built-in list of settings.
 * @param {Page[]} pages
 * @param {string} topic
 */
function findPage(pages, topic) {
  const page = pages.find(({ name }) => name === topic);
  return page || topic === settingsTopic ? page : pages.find((one) => sectionOf(one, topic));
}

/** Returns the section that has the given alias. @param {Page | undefined} page @param {string} alias */
const sectionOf = (page, alias) => page?.sections.find(({ aliases }) => aliases.includes(alias));

/**
 * Groups the pages as the manual's index does. Pages that the index omits, such as the index itself, come first.
 * @param {Page[]} pages
 */
function groupsOf(pages) {
  const groups = /** @type {{title: string, pages: Page[]}[]} */ ([]);
  for (const token of findPage(pages, indexTopic)?.tokens ?? []) {
    if (token.type === "heading" && token.depth === 2) groups.push({ title: token.text, pages: [] });
    for (const item of token.type === "list" ? token.items : []) {
      const page = findPage(pages, item.text.match(/^\[.*?\]\(([\w.-]+)\.md\)/)?.[1] ?? "");
      if (page) groups.at(-1)?.pages.push(page);
    }
  }
  return [{ title: "", pages: pages.filter((page) => !groups.some((group) => group.pages.includes(page))) }, ...groups];
}

/** Lists the pages of a group, and the sections of the open page. @param {{title: string, pages: Page[], topic: string}} props */
function Group({ title, pages, topic }) {
  return html`${title && html`<h2>${title}</h2>`}
    <ul>
      ${pages.map(
        ({ name, title, sections }) => html`<li>
          <a href=${to("help", { topic: name })} aria-current=${name === topic ? "page" : undefined}>${title}</a>
          ${name === topic && html`<ul>${sections.slice(1).map(({ heading, at }) => html`<li><a class="dim" href=${to("help", { topic: name, at })}>${heading}</a></li>`)}</ul>`}
        </li>`,
      )}
    </ul>`;
}

/** @param {import("../app.js").PageProps} props */
export function Help({ query, me }) {
  const load = async (/** @type {AbortSignal} */ signal) => {
    const [pages, settings] = await Promise.all([get("/console/api/manual", { signal }), get("/console/api/settings", { signal })]);
    return { pages: /** @type {Page[]} */ (pages.map(readPage)), settings: /** @type {Setting[]} */ (settings) };
  };
  const { value, error } = useAnswer(load, []);
  useEffect(() => {
    if (!value) return;
    const topic = query.topic ?? "";
    const section = sectionOf(findPage(value.pages, topic), topic);
    (document.getElementById(query.at ?? "") ?? document.getElementById(section?.at ?? ""))?.scrollIntoView();
  }, [value, query.topic, query.at]);
  if (!value) return html`<${Problem} error=${error} />`;
  const { pages, settings } = value;
  const page = findPage(pages, query.topic || defaultTopic);
  const topic = page?.name ?? (query.topic || settingsTopic);
  const type = (/** @type {Event} */ event) =>
    go(to("help", { topic: query.topic, find: /** @type {HTMLInputElement} */ (event.target).value }), true);
  return html`<div class="two help">
    <nav class="card" aria-label="Topics">
      <input type="search" value=${query.find ?? ""} onInput=${type} placeholder="Search the manual" aria-label="Search the manual" />
      ${groupsOf(pages).map((group) => html`<${Group} ...${group} topic=${topic} />`)}
      <ul>
        <li><a href=${to("help", { topic: settingsTopic })} aria-current=${topic === settingsTopic ? "page" : undefined}>Settings</a></li>
      </ul>
      <p class="dim">Troupe ${me.version}${!pages.length && html`. This binary does not include the manual. Run <code>troupe help</code> to read it.`}</p>
    </nav>
    <article class="card">
      ${
        query.find
          ? html`<${Results} pages=${pages} settings=${settings} find=${query.find} />`
          : page
            ? html`<${Markdown} tokens=${page.tokens} topic=${page.name} />`
            : topic === settingsTopic
              ? html`<h1>Settings</h1><${Settings} settings=${settings} />`
              : html`<p>The manual has no page named “${visible(topic)}”.</p>`
      }
    </article>
  </div>`;
}

/** @param {{pages: Page[], settings: Setting[], find: string}} props */
function Results({ pages, settings, find }) {
  const found = search(pages, find);
  const words = wordsOf(find);
  const keys = settings.filter((one) => words.every((word) => `${one.key} ${one.effect}`.toLowerCase().includes(word)));
  return html`<h1 role="status">${found.length + keys.length ? `${noun(found.length, "section")}, ${noun(keys.length, "setting")}` : "No results"}</h1>
    ${found.map(
      ({ page, section, around }) => html`<p>
        <a href=${to("help", { topic: page.name, at: section.at })}>${section.heading}</a> <span class="dim">${page.title}</span><br />
        <${Marked} text=${around} words=${words} />
      </p>`,
    )}
    ${keys.length > 0 && html`<${Settings} settings=${keys} />`}`;
}

/** Displays text with the search words highlighted. @param {{text: string, words: string[]}} props */
function Marked({ text, words }) {
  const any = new RegExp(`(${words.map((word) => word.replace(/[^\p{L}\p{N}]/gu, "\\$&")).join("|")})`, "i");
  return text.split(any).map((part, i) => (i % 2 ? html`<mark>${part}</mark>` : part));
}

/** @param {{settings: Setting[]}} props */
function Settings({ settings }) {
  const groups = [...new Set(settings.map((one) => one.group))];
  return groups.map(
    (group) => html`<h2>${group}</h2>
      <table class="stack">
        <thead class="only-readers"><tr><th>Key</th><th>Effect</th></tr></thead>
        <tbody>${settings
          .filter((one) => one.group === group)
          .map(
            (one) => html`<tr>
              <td class="key"><span class="mono">${one.key}</span>${one.source && html`<br /><code class=${one.source === "default" ? "dim" : ""}>${visible(one.value) || "none"}</code>`}</td>
              <td class="what">${one.effect}<br />
                <span class="dim">${[one.range, one.default && `default ${one.default.replace(/^default:? /, "")}`, one.source && one.source !== "default" && `set by ${visible(one.source)}`].filter(Boolean).join(" · ")}</span>
              </td>
            </tr>`,
          )}</tbody>
      </table>`,
  );
}
