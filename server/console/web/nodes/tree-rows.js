// A list of links with arrow key navigation. Only one of the links is a tab stop.

import { go } from "../lib/route.js";
import { html, useLayoutEffect, useRef, useState } from "../vendor/preact.js";

/**
 * One row. `name` is the label for screen readers, and `title` is the tooltip. `stays` means that the list remains when the row is opened.
 * `gone` means that the node no longer exists; its row keeps its position until the pointer leaves the list.
 * @typedef {{key: string, href: string, name: string, title?: string, stays?: boolean, gone?: boolean, content: any}} Row
 */

/**
 * Focuses the row that is the tab stop, unless the focus is already in the list.
 * @param {Element | null} within
 */
export function enter(within) {
  if (document.activeElement?.closest(".rows")) return true;
  const row = /** @type {HTMLElement | null | undefined} */ (within?.querySelector(".rows a[tabindex='0']"));
  row?.focus();
  return Boolean(row);
}

/**
 * @param {{label: string, rows: Row[], current?: string, start?: string, onLeft?: () => void, onOpen?: () => void, onOver?: (over: boolean) => void}} props
 *   current is the key of the row that is displayed in the details pane, and start is the key of the initial tab stop.
 */
export function Rows({ label, rows, current, start, onLeft, onOpen, onOver }) {
  const list = useRef(/** @type {HTMLUListElement | null} */ (null));
  const [at, setAt] = useState("");
  const place = useRef(-1); // index of the focused row
  const has = (/** @type {string | undefined} */ key) => key !== undefined && rows.some((row) => row.key === key);
  const stop = [at, current, start].find(has) ?? rows[0]?.key;

  const links = () => [.../** @type {HTMLUListElement} */ (list.current).querySelectorAll("a")];
  const pressed = (/** @type {KeyboardEvent} */ event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const all = links();
    const now = all.indexOf(/** @type {HTMLAnchorElement} */ (document.activeElement));
    const next = { ArrowDown: now + 1, ArrowUp: now - 1, Home: 0, End: all.length - 1 }[event.key];
    if (next !== undefined) all[next]?.focus();
    else if (event.key === "ArrowRight") all[now]?.click();
    else if (event.key === "ArrowLeft" || event.key === "Backspace") onLeft?.();
    else return;
    event.preventDefault();
  };
  const clicked = (/** @type {MouseEvent} */ event) => {
    const link = event.target instanceof Element ? event.target.closest("a") : null;
    if (!link || event.ctrlKey || event.metaKey || event.shiftKey || event.altKey) return;
    event.preventDefault(); // keep the focus in the list
    onOpen?.();
    go(link.pathname + link.search);
    // On a narrow screen the details pane is below the list.
    if (rows[links().indexOf(link)]?.stays && matchMedia("(max-width: 800px)").matches)
      list.current?.closest(".card")?.nextElementSibling?.scrollIntoView();
  };
  const focused = (/** @type {FocusEvent} */ event) => {
    place.current = links().indexOf(/** @type {HTMLAnchorElement} */ (event.target));
    setAt(rows[place.current]?.key ?? "");
  };

  const left = (/** @type {FocusEvent} */ event) => {
    if (event.relatedTarget) place.current = -1;
  };

  useLayoutEffect(() => {
    const row = /** @type {HTMLElement | null | undefined} */ (list.current?.querySelector("[aria-current]"));
    if (list.current && row) list.current.scrollTop = row.offsetTop - list.current.clientHeight / 2;
  }, []);
  useLayoutEffect(() => {
    // Restore the focus if the focused node was deleted.
    if (place.current >= 0 && document.activeElement === document.body) links()[Math.min(place.current, rows.length - 1)]?.focus();
  }, [rows]);

  return html`<ul class="rows" ref=${list} aria-label=${label} onKeyDown=${pressed} onClick=${clicked} onfocusin=${focused}
    onfocusout=${left}
    onPointerEnter=${() => onOver?.(true)} onPointerLeave=${() => onOver?.(false)}>
    ${rows.map(
      (row) => html`<li key=${row.key}>
        <a href=${row.href} aria-label=${row.name} title=${row.title} class=${row.gone ? "gone" : undefined} tabindex=${row.key === stop ? 0 : -1}
          aria-current=${row.key === current ? "true" : undefined}>${row.content}</a>
      </li>`,
    )}
  </ul>`;
}
