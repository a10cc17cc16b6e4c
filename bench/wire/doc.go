// Package wire implements the part of ZooKeeper's client protocol that the generator uses: it encodes requests, checks replies and
// diagnoses why a session could not be opened.
//
// It deliberately does not use messages/jute, because the generator must be able to check a server that has the same bugs as that
// package. Each check also knows the request, which a general decoder does not. Frame lengths are checked against a limit before the
// frame is read.
package wire
