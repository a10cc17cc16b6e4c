// Package peer is the quorum peer as a pure state machine. It decides which role this server has in its ensemble, who the members are,
// and whether the server may serve clients.
//
// Machine.Step takes an event and returns effects. The machine has no clock, disk or actor: the peer actor in package cluster supplies the
// time and performs the effects, and the outcome of a disk operation comes back as another event.
//
// The invariants are:
//
//   - The data on disk has one owner at a time: the machine, a disk operation, a learner or a pipeline. All actors of a role have therefore
//     stopped before the next role starts, except a leader actor that has finished its term for a restore and no longer uses the data.
//   - A promise is durable before it is acknowledged. Events are handled one after the other, each with all of its disk operations.
//   - A slow disk never delays the decision to stop serving. The few events that lead to it are handled even during a disk operation.
//   - Only the gate (gate.go) admits and disconnects clients, and publishes the view.
//
// state.go lists the states and their transitions, and the scenarios in testdata show each transition.
package peer
