// Package errcode identifies the errors on which another process acts. A code accompanies the text in admin responses and in calls between
// members, and the receiver tests for it with errors.Is.
package errcode
