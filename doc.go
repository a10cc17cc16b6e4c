// Package troupe is the root of Troupe, a ZooKeeper-compatible coordination service that is built from actors. It contains no code.
// The server is the command cmd/troupe, and "troupe help architecture" explains how it works.
//
// Twelve packages are meant for your programs. To write a client:
//
//   - [github.com/troupekeeper/troupe/server/client] connects to Troupe or ZooKeeper.
//   - [github.com/troupekeeper/troupe/server/client/recipes] has locks, elections, queues and service discovery.
//   - [github.com/troupekeeper/troupe/server/client/clienttest] starts an ensemble in a test, and injects faults.
//   - [github.com/troupekeeper/troupe/messages] defines ACLs, stats and error codes.
//   - [github.com/troupekeeper/troupe/actors/security/sasl/digestmd5] logs in with a password.
//
// To extend or embed the server:
//
//   - [github.com/troupekeeper/troupe/actors/custom] adds your actors to the request pipeline.
//   - [github.com/troupekeeper/troupe/actors/stagetest] tests them.
//   - [github.com/troupekeeper/troupe/server/service] gives them a client.
//   - [github.com/troupekeeper/troupe/cmd] builds a complete troupe command with them.
//   - [github.com/troupekeeper/troupe/server] runs a server inside your process.
//
// To write a benchmark:
//
//   - [github.com/troupekeeper/troupe/bench/load] generates load and verifies the replies.
//   - [github.com/troupekeeper/troupe/bench/scenario] has the bundled scenarios.
//
// Later releases keep the import paths and names that the README, the manual and the examples show, or the changelog gives an upgrade step.
// That includes a type from another package, such as an operation of bench/wire, as far as they use it. Everything else can change.
package troupe
