// Package contexts implements `troupe context`, which lists, selects and edits named connection settings for ensembles. It never prints
// a password. All other commands read contexts through server/tool/connect.
package contexts
