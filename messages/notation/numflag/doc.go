// Package numflag makes pflag's numeric flags use the syntax of package notation. It is separate so that only commands depend on pflag.
package numflag
