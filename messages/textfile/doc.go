// Package textfile decodes the files that people write: configuration, passwords and scripts. They are usually UTF-8, but Windows often
// saves UTF-8 with a byte order mark, or UTF-16. Only a byte order mark selects an encoding.
//
// The package is separate from messages/text so that programs that use only the client do not depend on golang.org/x/text.
package textfile
