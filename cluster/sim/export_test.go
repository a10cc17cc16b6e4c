package sim

// WithOperator returns the options of a run with operator actions.
func WithOperator(o Options) Options {
	o.commands = newJoining().commands()
	return o
}
