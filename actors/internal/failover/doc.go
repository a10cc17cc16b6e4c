// Package failover holds what the stages exchange when they catch up with a new leader. stage.CatchUp describes the steps.
package failover
