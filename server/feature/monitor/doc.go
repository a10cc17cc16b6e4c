// Package monitor is the feature that adds common causes of client errors to the status: connection limits, missing logins, overload
// and repeated elections. Each finding disappears by itself after its cause has ended.
package monitor
