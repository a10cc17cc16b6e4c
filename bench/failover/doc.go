// Package failover measures what clients notice while servers fail: how long they cannot write, how often they are disconnected, and
// how many of their requests fail.
//
// The caller supplies the ensemble's addresses and the number of writing clients, and is responsible for killing servers. The result is
// either the time from a mark until clients can write again ([Outage]) or all outages during a period ([Report]).
//
// A client that loses its connection resumes its session on the next server, and that always counts as a disconnect. Each reply is
// checked against the client's own history. A lost session, or a write that was lost, repeated or reordered, is an error, however short
// the outage was.
package failover
