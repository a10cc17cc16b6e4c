// Package logfields checks that each field of the JSON log has one type in all packages of the binary. Stores such as Elasticsearch
// derive a field's type from the first line that has it, and drop every later line in which it has another.
//
// The test reads the source with its types, so it also covers lines that are rarely logged. It knows zerolog's methods, the actor
// library's attributes, and the pairs of names and values that the peer's state machine logs. It fails for a field whose name or type it
// cannot determine.
package logfields
