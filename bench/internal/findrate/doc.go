// Package findrate finds the highest rate at which a server meets a latency goal.
//
// A search is a series of open loops, called steps. Each step opens its own sessions and waits for all its replies, so it leaves no
// backlog to the next one. No single step decides the result: a rate is rejected only after two steps have missed the goal, and the
// final rate must meet it twice. The choice of the next rate and the judgement of a step are pure functions of the results so far.
package findrate
