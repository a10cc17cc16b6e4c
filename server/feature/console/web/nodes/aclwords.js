// Describes ACLs in English.

import { visible } from "../lib/format.js";

/** @typedef {import("./noderead.js").Grant} Grant */

/** The description of each permission letter, in display order. */
export const permissions = { r: "read", w: "write", c: "create children", d: "delete children", a: "change the ACL" };

/** @param {Grant} grant */
export function who({ scheme, id }) {
  if (scheme === "world") return "everyone";
  if (scheme === "ip") return `clients from ${visible(id)}`;
  const name = scheme === "digest" ? id.split(":")[0] : id;
  return `${scheme} user ${visible(name)}`;
}

/** @param {string} perms */
function what(perms) {
  const list = Object.entries(permissions)
    .filter(([letter]) => perms.includes(letter))
    .map(([, words]) => words);
  if (list.length === 5) return "do everything";
  const last = list.pop() ?? "do nothing";
  return list.length ? `${list.join(", ")} and ${last}` : last;
}

/** Returns one sentence per ACL entry. @param {Grant[]} acl */
export const inWords = (acl) => acl.map((one) => `${who(one)} may ${what(one.perms)}`);

/** Reports whether the ACL grants all permissions to everyone. @param {Grant[]} acl */
export const isOpen = (acl) => acl.some((one) => one.scheme === "world" && one.perms.length === 5);
