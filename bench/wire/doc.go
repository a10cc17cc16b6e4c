// Package wire implements the part of ZooKeeper's client protocol that the generator uses: it encodes requests, checks replies and
// diagnoses why a session could not be opened.
//
// It deliberately does not use messages/jute. If the generator shared that package with the server, it could not detect bugs in it.
// Each check also compares the reply with its request, which a general decoder cannot do. Frame lengths are checked against a limit
// before the frame is read.
package wire
