// Package query parses the search criteria that users enter to find nodes. The console's form fields and the shell's options use the
// same syntax.
//
// The result is a client.Find, or an error that names the invalid field and the allowed values.
package query
