// Package tokenbucket is the rate limiter of the stage ratelimit and of the limits on clients. It reads no clock: all times are arguments,
// in monotonic microseconds.
package tokenbucket
