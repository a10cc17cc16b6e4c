// Package fixturetest gives tests access to data directories and recorded quorum traffic of real ZooKeeper servers.
//
// A test requests a fixture by name and gets a copy that it may modify. The fixtures are not part of this repository. The environment
// variable ZOOKEEPER_FIXTURES names their directory. If it is not set, the test is skipped with a message.
package fixturetest
