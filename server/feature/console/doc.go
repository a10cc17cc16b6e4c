// Package console is the web console on the admin port. It shows the ensemble and its nodes, locks, clients and changes.
//
// It serves the static files in the directory web, and the API under /console/api/ that they call. Node requests run in a session with
// the user's own identity (sessions.go), so ACLs, limits and the audit log apply as they do to any client.
//
// Invariants:
//
//   - Nothing is changed unless the configuration allows writing and the user has enabled it on the page (request.go).
//   - A write applies only to the node that the user saw (node_expected.go), and a deletion only to the nodes that were counted.
//   - Pages from other origins can neither read nor write. Package admin enforces this for every route.
//   - Stored data is always treated as text. The pages insert it only as DOM text nodes, and the Content Security Policy forbids any
//     script that is not a file in web.
package console
