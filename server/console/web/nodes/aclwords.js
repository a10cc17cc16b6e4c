// ACLs in words.

import { visible } from "../lib/format.js";

/** @typedef {import("./noderead.js").Grant} Grant */

/** The permissions by their letters, in the order in which they are told. */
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

/** A sentence for each entry. @param {Grant[]} acl */
export const inWords = (acl) => acl.map((one) => `${who(one)} may ${what(one.perms)}`);

/** Whether everybody may do everything. @param {Grant[]} acl */
export const isOpen = (acl) => acl.some((one) => one.scheme === "world" && one.perms.length === 5);
