// The application shell: the ensemble's name and color, its health, navigation, the current user, and the write mode.

import { Failure, get, user, writing } from "./lib/api.js";
import { Header } from "./lib/header.js";
import { forgetHealth, refreshHealth } from "./lib/health.js";
import { LoginButton, LoginForm, LoginRequired } from "./lib/login.js";
import { follow, usePlace } from "./lib/route.js";
import { NoQuorum, Stale, Tab } from "./lib/tab.js";
import { Problem, Stalled, useAnswer } from "./lib/widgets.js";
import { claimDrafts } from "./nodes/editdraft.js";
import { Changes } from "./pages/changes.js";
import { Clients } from "./pages/clients.js";
import { Help } from "./pages/help.js";
import { Locks } from "./pages/locks.js";
import { MemberPage } from "./pages/member.js";
import { Nodes } from "./pages/nodes.js";
import { Overview } from "./pages/overview.js";
import { Pipeline } from "./pages/pipeline.js";
import { Trace } from "./pages/trace.js";
import { html, render, useEffect, useMemo, useState } from "./vendor/preact.js";

/**
 * The properties of every page. canWrite is true if the user has enabled writes.
 * @typedef {{query: Record<string, string>, me: Me, canWrite: boolean}} PageProps
 */
/**
 * The response of /console/api/me.
 * @typedef {{ensemble: string, color: string, version: string, server: number, write: boolean, users: string[],
 *   login_schemes?: string[], no_quorum?: boolean}} Me
 */

/**
 * The pages, in the order of the navigation. A page with `unlisted` is reached only through links. A page with `session` opens a client
 * session, so it needs a login if the ensemble requires one of its clients.
 * @type {Record<string, {title: string, page: (props: PageProps) => any, unlisted?: boolean, session?: boolean}>}
 */
const pages = {
  overview: { title: "Overview", page: Overview },
  member: { title: "Member", page: MemberPage, unlisted: true },
  pipeline: { title: "Pipeline", page: Pipeline },
  trace: { title: "Trace", page: Trace },
  nodes: { title: "Nodes", page: Nodes, session: true },
  locks: { title: "Locks", page: Locks },
  clients: { title: "Clients", page: Clients },
  changes: { title: "Changes", page: Changes, session: true },
  help: { title: "Help", page: Help },
};

function App() {
  const place = usePlace();
  const [who, setWho] = useState(user.get);
  const [canWrite, setCanWrite] = useState(writing.get);
  const { value: me, error, again } = useAnswer((signal) => get("/console/api/me", { signal }), [who]);
  const shown = pages[place.page];
  useMemo(() => claimDrafts(who), [who]);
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
    addEventListener("unauthenticated", again); // the login has ended, for example because a proxy now uses another member
    return () => removeEventListener("unauthenticated", again);
  }, [again]);
  useEffect(() => {
    if (!me) return;
    const root = document.documentElement;
    root.dataset.color = me.color;
    if (me.color.startsWith("#")) root.style.setProperty("--ensemble", me.color);
    if (!me.write && writing.get()) writing.set(false);
    root.toggleAttribute("data-writing", writing.get());
  }, [me]);
  useEffect(() => {
    const passes = !me && error && (!("status" in error) || error.status === 0 || error.status === 503);
    if (!passes) return;
    const timer = setTimeout(again, 3000); // a server that is starting will respond soon
    return () => clearTimeout(timer);
  }, [me, error]);
  const onUser = () => {
    if (user.get() === who) {
      if (me) refreshHealth();
      return again();
    }
    forgetHealth();
    setWho(user.get());
  };
  useEffect(() => {
    addEventListener("storage", onUser); // another tab has logged in or out
    return () => removeEventListener("storage", onUser);
  }, [onUser]);
  const titles = Object.entries(pages).flatMap(([name, { title, unlisted }]) => (unlisted ? [] : { name, title }));
  const content = (/** @type {Me} */ me) => {
    if (!shown) return html`<p>Page not found.</p>`;
    if (shown.session && me.login_schemes) return html`<${LoginRequired} me=${me} onUser=${onUser} />`;
    return html`<${shown.page} query=${place.query} me=${me} canWrite=${canWrite && me.write} />`;
  };
  const status = error instanceof Failure ? error.status : 0;
  return html`
    <${Header} me=${me} error=${error} pages=${titles} place=${place} canWrite=${canWrite} onUser=${onUser} />
    ${me && html`<${Tab} title=${`${shown?.title ?? "Not found"} · ${me.ensemble}`} />`}
    <main tabindex="-1" key=${who}>
      ${status === 401 ? html`<${LoginForm} onUser=${onUser} />` : html`<${Problem} error=${error} />`}
      ${status === 403 && html`<p><${LoginButton} onUser=${onUser}>${user.get() ? "Log in again" : "Log in"}<//></p>`}
      ${me && place.page !== "overview" && html`<${Stale} />`}
      <${Stalled} />
      ${me && html`<${NoQuorum} me=${me} overview=${place.page === "overview"} />`}
      ${me && status !== 401 && content(me)}
    </main>
  `;
}

render(html`<${App} />`, document.body);
