// Package notation parses the counts, durations and times that people write in flags, configuration keys, files and HTTP parameters.
//
// Each kind of value has one syntax everywhere, and a value with two plausible meanings is refused. The package reads no clock and no
// environment variable. An error gives the cause and an example; the caller names the setting, repeats the text and checks the range.
package notation
