// The list of search results: links with arrow key navigation. Only one of the links is a tab stop.

import { go } from "../lib/route.js";
import { html, useLayoutEffect, useRef, useState } from "../vendor/preact.js";

/**
 * One row. `name` is the label for screen readers, and `title` is the tooltip.
 * @typedef {{key: string, href: string, name: string, title: string, content: any}} Row
 */

/** @param {{label: string, rows: Row[], current?: string}} props current is the key of the row that is displayed in the details pane */
export function Rows({ label, rows, current }) {
  const list = useRef(/** @type {HTMLUListElement | null} */ (null));
  const [at, setAt] = useState("");
  const has = (/** @type {string | undefined} */ key) => key !== undefined && rows.some((row) => row.key === key);
  const stop = [at, current].find(has) ?? rows[0]?.key;

  const links = () => [.../** @type {HTMLUListElement} */ (list.current).querySelectorAll("a")];
  const pressed = (/** @type {KeyboardEvent} */ event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const all = links();
    const now = all.indexOf(/** @type {HTMLAnchorElement} */ (document.activeElement));
    const next = { ArrowDown: now + 1, ArrowUp: now - 1, Home: 0, End: all.length - 1 }[event.key];
    if (next !== undefined) all[next]?.focus();
    else if (event.key === "ArrowRight") all[now]?.click();
    else return;
    event.preventDefault();
  };
  const clicked = (/** @type {MouseEvent} */ event) => {
    const link = event.target instanceof Element ? event.target.closest("a") : null;
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault(); // keep the focus in the list
    go(link.pathname + link.search);
    // On a narrow screen the results fill the window.
    if (matchMedia("(max-width: 800px)").matches) list.current?.closest(".card")?.nextElementSibling?.scrollIntoView();
  };
  const focused = (/** @type {FocusEvent} */ event) =>
    setAt(rows[links().indexOf(/** @type {HTMLAnchorElement} */ (event.target))]?.key ?? "");

  useLayoutEffect(() => {
    const row = /** @type {HTMLElement | null | undefined} */ (list.current?.querySelector("[aria-current]"));
    if (list.current && row) list.current.scrollTop = row.offsetTop - list.current.clientHeight / 2;
  }, []);

  return html`<ul class="rows results" ref=${list} aria-label=${label} onKeyDown=${pressed} onClick=${clicked} onfocusin=${focused}>
    ${rows.map(
      (row) => html`<li key=${row.key}>
        <a href=${row.href} aria-label=${row.name} title=${row.title} tabindex=${row.key === stop ? 0 : -1}
          aria-current=${row.key === current ? "true" : undefined}>${row.content}</a>
      </li>`,
    )}
  </ul>`;
}
