// Package login creates SASL mechanisms from a JAAS login configuration file.
//
// Given the file and a section name, it returns the mechanism for the client or the server side of a connection. Errors in the file are
// detected before the first connection. They name the file, the line and the remedy, and never contain a password.
package login
