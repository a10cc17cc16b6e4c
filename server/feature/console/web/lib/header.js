// The bar at the top of every page.

import { html, useEffect, useRef, useState } from "../vendor/preact.js";
import { Failure, writing } from "./api.js";
import { visible } from "./format.js";
import { Health, useHealth } from "./health.js";
import { User } from "./login.js";
import { go, goSearch, to } from "./route.js";
import { Ask } from "./widgets.js";

/**
 * `error` is the reason why `me` is missing. On a phone, the search field, the write switch and the user are in a menu.
 * @param {{me?: import("../app.js").Me, error?: Error, pages: {name: string, title: string}[], place: import("./route.js").Place,
 *   canWrite: boolean, onUser: () => void}} props
 */
export function Header({ me, error, pages, place, canWrite, onUser }) {
  const [menu, setMenu] = useState(false);
  const toggle = useRef(/** @type {HTMLButtonElement | null} */ (null));
  useEffect(() => setMenu(false), [place, canWrite, me]);
  const closeOnEscape = (/** @type {KeyboardEvent} */ event) => {
    if (event.key !== "Escape" || !menu || document.querySelector("dialog[open]")) return;
    setMenu(false);
    toggle.current?.focus();
  };
  const find = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const text = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("find")).trim();
    if (text.startsWith("/")) go(to("nodes", { path: text === "/" ? text : text.replace(/\/$/, "") }));
    else if (text) goSearch(to("nodes", { find: text }));
  };
  const unreachable = error instanceof Failure && error.status === 0;
  return html`<header class="top" onKeyDown=${closeOnEscape}>
    <div class="identity">
      <a class="product" href=${to("overview")}><${Mark} />Troupe</a>
      ${me && html`<span class="name">${visible(me.ensemble)}</span>`}
      ${me ? html`<${CurrentVerdict} />` : error && html`<${Verdict} verdict=${unreachable ? "lost" : "unknown"} detail=${error.message} />`}
    </div>
    <nav aria-label="Pages">
      ${pages.map(({ name, title }) => html`<a href=${to(name)} aria-current=${place.page === name ? "page" : undefined}>${title}</a>`)}
    </nav>
    <button type="button" class="menu" ref=${toggle} aria-expanded=${menu} aria-controls="top-controls" onClick=${() => setMenu(!menu)}
      aria-label=${canWrite ? "Menu (writes enabled)" : "Menu"}>
      <svg viewBox="0 0 16 16" aria-hidden="true"><path d=${canWrite ? "M2 14l1-4l8-8l3 3l-8 8z" : "M2 4h12M2 8h12M2 12h12"} /></svg>
    </button>
    <div id="top-controls" class=${menu ? "controls open" : "controls"}>
      <form role="search" onSubmit=${find}><input name="find" placeholder="Path or name" aria-label="Go to a path or search for a name" /></form>
      ${me && html`<${WriteSwitch} me=${me} canWrite=${canWrite} />`}
      <${User} users=${me?.users ?? []} onUser=${onUser} />
    </div>
  </header>`;
}

/** The product's mark, as in icon.svg. */
function Mark() {
  return html`<svg viewBox="0 0 32 32" aria-hidden="true">
    <rect width="32" height="32" rx="7" /><circle cx="16" cy="10" r="4" /><circle cx="9" cy="21" r="4" /><circle cx="23" cy="21" r="4" />
  </svg>`;
}

function CurrentVerdict() {
  const { verdict, report, error } = useHealth();
  return html`<${Verdict} verdict=${verdict} detail=${error?.message ?? report?.summary ?? ""} />`;
}

/** @param {{verdict: import("./health.js").Verdict, detail: string}} props */
function Verdict({ verdict, detail }) {
  return html`<a class="top-health" href=${to("overview")} title=${visible(detail)} aria-live="polite"><${Health} verdict=${verdict} /></a>`;
}

/** @param {{me: import("../app.js").Me, canWrite: boolean}} props */
function WriteSwitch({ me, canWrite }) {
  const [asking, setAsking] = useState(false);
  if (!me.write) return html`<span class="dim" title="Set console.write=true to allow changes from the console">read-only</span>`;
  const yes = () => {
    writing.set(true);
    setAsking(false);
  };
  return html`<button type="button" aria-pressed=${canWrite} onClick=${() => (canWrite ? writing.set(false) : setAsking(true))}>
      ${canWrite ? "Writes enabled" : "Read-only"}
    </button>
    ${
      asking &&
      html`<${Ask} title="Enable writes?" action=${`Enable writes to ${visible(me.ensemble)}`} onYes=${yes} onNo=${() => setAsking(false)}>
      <p>Changes are applied to <b>${visible(me.ensemble)}</b> immediately and are visible to all its clients. Writes stay enabled in this tab until you disable them.</p>
    <//>`
    }`;
}
