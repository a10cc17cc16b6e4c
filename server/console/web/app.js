// The application shell: the ensemble's name and color, navigation, the current user, and the write mode.

import { get, user, writing } from "./lib/api.js";
import { Header } from "./lib/header.js";
import { follow, usePlace } from "./lib/route.js";
import { Problem, useAnswer } from "./lib/widgets.js";
import { Changes } from "./pages/changes.js";
import { Clients } from "./pages/clients.js";
import { Help } from "./pages/help.js";
import { Locks } from "./pages/locks.js";
import { Nodes } from "./pages/nodes.js";
import { Overview } from "./pages/overview.js";
import { html, render, useEffect, useState } from "./vendor/preact.js";

/**
 * The properties of every page. canWrite is true if the user has enabled writes.
 * @typedef {{query: Record<string, string>, me: Me, canWrite: boolean}} PageProps
 */
/**
 * The response of /console/api/me.
 * @typedef {{ensemble: string, color: string, version: string, server: number, write: boolean, users: string[]}} Me
 */

/** @type {Record<string, {title: string, page: (props: PageProps) => any}>} */
const pages = {
  overview: { title: "Overview", page: Overview },
  nodes: { title: "Nodes", page: Nodes },
  locks: { title: "Locks", page: Locks },
  clients: { title: "Clients", page: Clients },
  changes: { title: "Changes", page: Changes },
  help: { title: "Help", page: Help },
};

function App() {
  const place = usePlace();
  const [who, setWho] = useState(user.get);
  const [canWrite, setCanWrite] = useState(writing.get);
  const { value: me, error, again } = useAnswer((signal) => get("/console/api/me", { signal }), [who]);
  const shown = pages[place.page];
  useEffect(() => {
    const changed = () => setCanWrite(writing.get());
    addEventListener("writing", changed);
    document.addEventListener("click", follow);
    return () => {
      removeEventListener("writing", changed);
      document.removeEventListener("click", follow);
    };
  }, []);
  useEffect(() => {
    if (!me) return;
    document.title = `${shown?.title ?? "Not found"} · ${me.ensemble}`;
    const root = document.documentElement;
    root.dataset.color = me.color;
    if (me.color.startsWith("#")) root.style.setProperty("--ensemble", me.color);
    if (!me.write && writing.get()) writing.set(false);
    root.toggleAttribute("data-writing", writing.get());
  }, [me, shown]);
  useEffect(() => {
    const passes = !me && error && (!("status" in error) || error.status === 0 || error.status === 503);
    if (!passes) return;
    const timer = setTimeout(again, 3000); // a server that is starting will respond soon
    return () => clearTimeout(timer);
  }, [me, error]);
  const titles = Object.entries(pages).map(([name, { title }]) => ({ name, title }));
  return html`
    <${Header} me=${me} pages=${titles} place=${place} canWrite=${canWrite} onUser=${() => setWho(user.get())} />
    <main tabindex="-1" key=${who}>
      <${Problem} error=${error} />
      ${me && (shown ? html`<${shown.page} query=${place.query} me=${me} canWrite=${canWrite && me.write} />` : html`<p>Page not found.</p>`)}
    </main>
  `;
}

render(html`<${App} />`, document.body);
