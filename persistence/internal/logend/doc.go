// Package logend owns the file endOfLog, which records the location of the log and a zxid that the log has reached. The record reveals a
// log that has lost its end, was left in another directory, or is on an unmounted disk. It is never beyond the durable log.
package logend
