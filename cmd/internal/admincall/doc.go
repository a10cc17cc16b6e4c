// Package admincall calls admin routes that take long, or that 0.1 members do not have, and finds a member for a series of calls.
package admincall
