// Package rebalance implements `troupe rebalance`.
package rebalance
