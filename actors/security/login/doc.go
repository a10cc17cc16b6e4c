// Package login parses Java's JAAS login configuration files, and creates SASL mechanisms from them. Any file that Java accepts has the
// same meaning here.
//
// Given the file and a section name, it returns the mechanism for the client or the server side of a connection. Errors in the file are
// detected before the first connection. They name the file, the line and the remedy, and never quote text that could be a password.
package login
