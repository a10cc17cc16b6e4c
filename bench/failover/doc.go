// Package failover measures write outages while servers fail: how long no client can write, and how long until all clients can write
// again.
//
// The caller supplies the ensemble's addresses and the number of writing clients, and is responsible for killing servers. The result is
// either the time from a mark until clients can write again ([Outage]) or all outages during a period ([Report]).
//
// A client that loses its connection resumes its session on the next server. A lost session or a lost acknowledged write is an error,
// however short the outage was.
package failover
