// Package server assembles a server: it opens the ports and the data directory, and starts the features, the pipeline and, in an ensemble,
// the quorum peer. Main is a complete program, Embed runs servers inside another program, and New accepts every part that a test or a
// program may want to replace.
//
// Every other layer receives typed options and knows no key of zoo.cfg. A server that cannot continue sends nothing more to its clients,
// because only the next start can determine what is on disk.
package server
