// Package fixturetest gives tests access to data directories and recorded quorum traffic of real ZooKeeper servers.
//
// A test requests a fixture by name and gets a copy that it may modify. The fixtures are embedded from the directory testdata, whose
// README lists them and explains how they are generated.
package fixturetest
