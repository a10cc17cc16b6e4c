// Package rebalancecmd implements `troupe rebalance`.
package rebalancecmd
