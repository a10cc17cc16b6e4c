// Package roll implements `troupe roll`, which restarts the members of an ensemble one at a time without interrupting service.
package roll
