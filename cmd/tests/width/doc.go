// Package width times features through each of their interfaces, at a usual size and at ten times that size.
//
// The server, the clients and the commands share the test's process, so a row's CPU time covers both sides. The server keeps its files in
// memory, unless the row reads them. Inputs come from the flag -seed.
//
// To add a feature, add a row to the table of its interface. TestRows runs every row at a tiny size and checks its result.
// For most contended recipes, that is only the absence of errors.
package width
