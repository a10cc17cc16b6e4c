// Package rebalance is the feature that moves clients from full members to the others.
//
// A server cannot redirect a client. It can only close the connection, and Java clients then try the next address of their list, however
// full that member is. Each member that needs no further clients therefore turns a moved session away. It does so only once, so that a
// client with one address gets back in, and the leader postpones its expiry meanwhile (L9). All state lapses by itself.
package rebalance
