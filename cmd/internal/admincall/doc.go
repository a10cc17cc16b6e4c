// Package admincall calls admin routes that take long, or that 0.1 members do not have.
package admincall
