// Package properties parses Java properties files, the syntax of zoo.cfg.
//
// The parser returns the settings in file order, each with its line numbers. A malformed line never affects the parsing of other lines.
package properties
