// Package feature defines how an optional part of a server starts, stops, serves admin routes, exports metrics and reports findings.
//
// A feature is a package with a function that starts it. The list in server/features.go names that function:
//
//	func Start(env *command.Environment) (feature.Parts, error)
//
// A function that returns an error must leave nothing running. Features stop in the reverse order of their start.
package feature
