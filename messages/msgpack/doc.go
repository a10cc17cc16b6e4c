// Package msgpack encodes and decodes the msgpack that is sent between servers and stored on disk.
//
// Append and Decode handle arbitrary structs, using github.com/vmihailenco/msgpack/v5. A struct is encoded as an array of its exported
// fields. Integers use their shortest form, which is unsigned if they are not negative. Nil lists, buffers and pointers are encoded as
// nil.
//
// Buffer and Reader handle the few record types that every write produces or that recovery reads by the million: transactions, lists of
// requests and proposals, and the nodes of a snapshot. They produce and read the same bytes one value at a time, without the io.Writer
// and io.Reader calls that the library makes for each value. Use them for a record only when a profile shows the need, and add a test
// that the library reads and writes the same bytes.
//
// Stream reads structs that are encoded as maps, for traces.
//
// Input is never trusted. A value must have the requested type and fit its width, and an encoded length is checked against the
// remaining bytes before anything is allocated.
package msgpack
