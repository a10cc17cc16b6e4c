// Package workload runs the YAML workloads of `troupe bench run` on the event loop of package load.
//
// A run creates its tree below a new node with a random name, runs the phases in order on one thread, and removes the tree.
//
// Invariants:
//
//   - A Workload that was loaded without an error is valid, and Run does not modify it.
//   - The run is the only writer of its tree, so it knows how many changes each node has had. Every reply and watch event is checked
//     against those counts, and the first wrong one ends the run. So does a lost or refused request, unless the workload has
//     `on-error: continue`. The counts are then bounds, because a failed write may or may not have been applied.
//   - Each request of a measured phase is counted once: as a reply, or as refused, lost or wrong.
//   - A phase ends only when every request has its reply, every triggered watch has its event, every reaction is complete, and the
//     ephemeral nodes of ended sessions are gone from all servers.
//   - All servers have applied the writes of a phase before the next phase starts.
//   - Cleanup deletes only nodes with names that the run generates.
package workload
