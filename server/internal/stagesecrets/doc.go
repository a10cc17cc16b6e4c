// Package stagesecrets removes the text settings of custom stages from output. Any of them may be a key, whatever its name. A setting is
// shown only if it is known to be harmless, so those of unknown stages and misspelled ones are removed too.
package stagesecrets
