// Package mailcodec encodes the messages in the mailboxes of built-in actors, for the setting actors.encoding=msgpack.
//
// The encoding never leaves the process, so it has no version. It follows the Go type, and includes every field:
//
//	message, any, messages.TxnBody   an array of the dynamic type's name and the value
//	struct, array, slice             an array; []byte is a byte string, and true repeats the previous slice
//	pointer to data                  the value that it points to
//	number, boolean, string, nil     the same in msgpack, with a fixed width instead of the shortest one
//	handle (see isHandle)            an index into a list of Go values that accompanies the bytes
//
// Apart from handles, a decoded message shares no memory with the original, so the receiver recycles only its own copy of a batch or a
// buffer. Data must not contain a cycle. For speed, each type is compiled once into a plan, and the bytes are written by hand.
package mailcodec
