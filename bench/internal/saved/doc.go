// Package saved interprets saved results, including those of earlier releases, which lack some fields.
package saved
