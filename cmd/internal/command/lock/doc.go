// Package lock implements `troupe lock` and `troupe register`, which run another command while they hold a lock or keep a node.
//
// The recipes do the coordination, and package job runs the command. Standard output belongs to the command. Standard error receives
// only errors, unless it is a terminal, because cron mails any output.
package lock
