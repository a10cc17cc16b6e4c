// Package profile reads and edits the contexts file, in which a user names ensembles and stores their connection settings.
//
// The parser returns each profile's settings with their line numbers. An error names the file and the line but never quotes a value,
// which may be a password.
package profile
