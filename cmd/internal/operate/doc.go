// Package operate contains what the operator commands share: flags that select a server, output formatting, and confirmation prompts.
// Each of those commands is a sibling package.
package operate
