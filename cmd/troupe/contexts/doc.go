// Package contexts implements `troupe context`, which lists, selects and edits named connection settings for ensembles. All other
// commands read contexts through server/connect. The command never prints a password.
package contexts
