// The bar at the top of every page.

import { html, useState } from "../vendor/preact.js";
import { user, writing } from "./api.js";
import { visible } from "./format.js";
import { go, to } from "./route.js";
import { Ask } from "./widgets.js";

/**
 * @param {{me?: import("../app.js").Me, pages: {name: string, title: string}[], place: import("./route.js").Place, canWrite: boolean,
 *   onUser: () => void}} props
 */
export function Header({ me, pages, place, canWrite, onUser }) {
  const find = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    const text = String(new FormData(/** @type {HTMLFormElement} */ (event.target)).get("find")).trim();
    if (text) go(text.startsWith("/") ? to("nodes", { path: text === "/" ? text : text.replace(/\/$/, "") }) : to("nodes", { find: text }));
  };
  return html`<header class="top">
    <a class="name" href="/">${me ? visible(me.ensemble) : "Troupe"}</a>
    <nav aria-label="Pages">
      ${pages.map(({ name, title }) => html`<a href=${to(name)} aria-current=${place.page === name ? "page" : undefined}>${title}</a>`)}
    </nav>
    <form role="search" onSubmit=${find}><input name="find" placeholder="Path or name" aria-label="Go to a path or search for a name" /></form>
    ${me && html`<${WriteSwitch} me=${me} canWrite=${canWrite} />`}
    <${User} users=${me?.users ?? []} onUser=${onUser} />
  </header>`;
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

/**
 * Shows the current user and a button to log in or out. The button is available even if the server has rejected the user.
 * @param {{users: string[], onUser: () => void}} props
 */
function User({ users, onUser }) {
  const [asking, setAsking] = useState(false);
  // A SASL password also proves a digest identity of the same name, which would only repeat the user.
  const repeats = (/** @type {string} */ one) => one.startsWith("digest:") && users.includes(one.replace("digest:", "sasl:"));
  const named = users.filter((one) => !one.startsWith("ip:") && !repeats(one)).map((one) => (one === "super:" ? "superuser" : one));
  const login = () => {
    const form = /** @type {HTMLFormElement} */ (document.querySelector("dialog form"));
    const data = new FormData(form);
    user.set(String(data.get("user")), String(data.get("password")));
    setAsking(false);
    onUser();
  };
  const leave = () => {
    user.clear();
    onUser();
  };
  return html`<button type="button" class="link dim" onClick=${() => (user.get() ? leave() : setAsking(true))}>
      ${users.length ? `${named.length ? visible(named.join(", ")) : "anonymous"} · ` : ""}${user.get() ? "log out" : "log in"}
    </button>
    ${
      asking &&
      html`<${Ask} title="Log in" action="Log in" onYes=${login} onNo=${() => setAsking(false)}>
      <p class="dim">Log in with the SASL or digest password that you use as a client. The password is stored in this tab until you close it.</p>
      <p><label>User <input name="user" autocomplete="username" required autofocus /></label></p>
      <p><label>Password <input name="password" type="password" autocomplete="current-password" /></label></p>
    <//>`
    }`;
}
