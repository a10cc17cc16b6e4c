// Package scenario provides the built-in scenarios: steady loads on keys, creating and deleting nodes, watches, and the lock, queue and
// barrier recipes. It also creates the znodes that they need and cleans up afterwards.
//
// Each constructor takes the scenario's parameters, such as the percentage of reads, and returns a load.Scenario. Scenarios use only
// the public API of package load, so any of them can serve as an example for writing a new scenario.
//
// A recipe checks replies against its own model of the server's state, built from the requests sent and the replies received. The model
// can lag behind the server but is never ahead of it, so a recipe never reports a correct reply as wrong.
package scenario
