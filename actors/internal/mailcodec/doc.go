// Package mailcodec encodes the messages in the mailboxes of built-in actors, for the setting actors.encoding=msgpack.
//
// The encoding never leaves the process, so it has no version. It follows the Go type, and includes every field:
//
//	message, any, messages.TxnBody   an array of the dynamic type's number and the value
//	struct, array, slice             an array
//	pointer to data                  the value that it points to
//	number, boolean, nil             the same in msgpack, with a fixed width instead of the shortest one
//	string, []byte                   a string or a byte string; a nil []byte has the length 0
//	handle (see isHandle)            an index into a list of Go values that accompanies the bytes
//
// The bytes are not contiguous. As for writev, the payload of each string stays where it is, and logically follows its header. The body
// of a request and the encoding of a transaction are therefore written once, and every receiver reads them in place. No decoded value
// refers to the other bytes, so their buffer is reused as soon as the message is decoded.
//
// Each type is compiled once into a plan. The types that every request passes through have handwritten encoders, in hot.go. Data must not
// contain a cycle.
package mailcodec
