// Package recoverystep is the state machine of a recovery from quorum loss: survey, check, fence, order, and then done or failed. It has no
// I/O and no clock. Package server/feature/recovery and the simulation in cluster/sim both perform its steps.
//
// A server sends no order before its own check has passed and it has fenced every other member that doubts its files. Such a member votes
// again as soon as its files return, so it could help the old membership to elect a second leader before it has heard of the recovery.
// The members that can still vote are no quorum, or there would be no order. If the recovery then fails, no history has changed, and the
// next attempt compares all of them again.
//
// A forwarded order passes through a second machine on the chosen server. Both check and fence, because each may reach members that the
// other cannot.
package recoverystep
