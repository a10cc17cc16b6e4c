// Package keeperfiles recognizes the configuration and data files of ClickHouse Keeper, none of which Troupe can use. Code that accepts
// a configuration, a data directory or a data file calls it, so that the error names the file's origin and the next step. Keeper's
// snapshots and changelogs have no signature, so they are recognized by their names.
package keeperfiles
