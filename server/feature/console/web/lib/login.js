// Logging in and out.

import { html, useState } from "../vendor/preact.js";
import { user } from "./api.js";
import { identities, visible } from "./format.js";
import { to } from "./route.js";
import { Ask } from "./widgets.js";

/** Returns the identities that the user has authenticated as, or "" if there are none. @param {string[]} users */
const namesOf = (users) => identities(users.filter((one) => !one.startsWith("ip:")));

/**
 * Shows the current user and a button to log in or out. The button is available even if the server has rejected the user.
 * @param {{users: string[], onUser: () => void}} props
 */
export function User({ users, onUser }) {
  const active = user.get() && (!users.length || namesOf(users) !== ""); // an expired login leaves the user anonymous
  const name = users.length ? namesOf(users.filter((one) => one !== "super:")) || "anonymous" : "";
  const label = html`<span>${name}</span>${name && " · "}${active ? "log out" : "log in"}`;
  if (!active) return html`<${LoginButton} look="link dim user" onUser=${onUser}>${label}<//>`;
  const leave = () => user.clear().then(onUser, onUser);
  return html`<button type="button" class="link dim user" title=${namesOf(users)} onClick=${leave}>${label}</button>`;
}

/** Returns the last failure of a login, a function that submits a form with Credentials, and one that clears the failure. @param {() => void} done */
function useLogin(done) {
  const [failure, setFailure] = useState("");
  const submit = async (/** @type {HTMLFormElement} */ form) => {
    const data = new FormData(form);
    try {
      await user.set(String(data.get("user")), String(data.get("password")));
    } catch (error) {
      setFailure(/** @type {Error} */ (error).message);
      return;
    }
    done();
  };
  return { failure, submit, clear: () => setFailure("") };
}

/** The fields of a login form. Their keys preserve the typed text when a failure appears. @param {{failure: string}} props */
function Credentials({ failure }) {
  return html`<p class="dim">Log in with the SASL or digest password that you use as a client. The login lasts 12 hours, or until you log out.</p>
    ${user.get() && html`<p key="member">A login does not work on another member. If you have to log in again and again, make your proxy keep each browser on one member (sticky sessions).</p>`}
    ${failure && html`<p key="failure" class="notice warn" role="alert">${visible(failure)}</p>`}
    <p key="user"><label class="login-field">User <input name="user" autocomplete="username" autocapitalize="none" required autofocus /></label></p>
    <p key="password"><label class="login-field">Password <input name="password" type="password" autocomplete="current-password" /></label></p>`;
}

/** A button that opens the login dialog. @param {{look?: string, onUser: () => void, children?: any}} props */
export function LoginButton({ look = "go", onUser, children }) {
  const [asking, setAsking] = useState(false);
  const { failure, submit, clear } = useLogin(() => {
    close();
    onUser();
  });
  const close = () => {
    clear();
    setAsking(false);
  };
  const login = () => submit(/** @type {HTMLFormElement} */ (document.querySelector("dialog[open] form")));
  return html`<button type="button" class=${look} onClick=${() => setAsking(true)}>${children}</button>
    ${asking && html`<${Ask} title="Log in" action="Log in" onYes=${login} onNo=${close}><${Credentials} failure=${failure} /><//>`}`;
}

/** Replaces every page while the server requires a login. @param {{onUser: () => void}} props */
export function LoginForm({ onUser }) {
  const { failure, submit } = useLogin(onUser);
  const login = (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    submit(/** @type {HTMLFormElement} */ (event.target));
  };
  return html`<form class="card login" aria-label="Log in" onSubmit=${login}>
    <header><h1>${user.get() ? "Log in again" : "Login required"}</h1></header>
    <${Credentials} failure=${failure} />
    <div><button class="go">Log in</button></div>
  </form>`;
}

/**
 * Replaces a page that shows nodes if the ensemble requires an authentication scheme that the user lacks.
 * @param {{me: import("../app.js").Me, onUser: () => void}} props
 */
export function LoginRequired({ me, onUser }) {
  const schemes = me.login_schemes ?? [];
  const names = namesOf(me.users);
  const password = schemes.includes("sasl") || schemes.includes("digest");
  return html`<section class="card">
    <header><h1>Login required</h1></header>
    <p>This ensemble shows nodes only to users authenticated with the scheme ${visible(schemes.join(" or "))}.</p>
    ${names && html`<p class="notice warn" role="alert">You are logged in as ${names}, which is not such a user.${password && " Check the user name."}</p>`}
    ${schemes.includes("sasl") && html`<p>Use the name and password of a stored user, or of a user in the server's JAAS file.</p>`}
    ${schemes.includes("x509") && html`<p>Open the console over HTTPS, with a client certificate installed in your browser.</p>`}
    ${password && html`<div><${LoginButton} onUser=${onUser}>${names ? "Log in as another user" : "Log in to see nodes"}<//></div>`}
    <p class="dim">Browsers cannot log in here with Kerberos. If you have no other credentials, you need a
      ${" "}<a href=${to("help", { topic: "security" })}>role on the admin port</a>.</p>
  </section>`;
}
