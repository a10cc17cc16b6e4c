// Package jobs shows the failures of background jobs, which the actors record in engine.Jobs, as findings and as a metric.
package jobs
