// Package smallfile lists, reads and writes the checksummed text files of a data directory. persistence/FORMAT.md specifies their texts.
package smallfile
