// Package admincall calls an admin route that members of an earlier release do not have.
package admincall
