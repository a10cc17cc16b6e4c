// Package config loads the configuration of one server. It merges zoo.cfg, the dynamic configuration file, environment variables and
// command-line flags into a Config with typed, resolved fields.
//
// Load returns either a Config or an Error that lists every invalid value with its source. Problems that do not prevent startup are
// returned as warnings. MembershipFiles works in the other direction: it updates the configuration files when the ensemble's membership
// changes. A new ensemble takes its membership's version from the name of the dynamic file, or else from its first zxid, as in ZooKeeper.
//
// Only this package knows the names of the keys. One table (keys*.go) drives parsing, range checks, defaults and the help text, so the
// documentation always matches the behavior. A Config never changes while a server runs.
package config
