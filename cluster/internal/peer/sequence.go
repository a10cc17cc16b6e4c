package peer

import "fmt"

// The handling of one event may need several operations, such as writing a file. The code that follows an operation is therefore passed
// to await or then, and runs when the operation is done. Other events are postponed until that sequence is complete, so a sequence sees no
// change of state that it has not made itself.
//
// A function that starts an operation has "It may wait." in its comment. Its caller must return, or continue with then.

// output collects the effects of a step, and holds the work that waits for an operation.
type output struct {
	effects []Effect

	waiting   func(Done) // continues after the operation in progress; nil if there is none
	steps     []func()   // the rest of the sequence
	postponed []Event    // oldest first
	urgent    bool       // an urgent event is being handled
	abandoned bool       // the machine has halted, so no sequence continues
}

// nextEvent makes the machine handle its oldest postponed event. A step handles at most one, so that each gets current inputs.
type nextEvent struct{}

func (o *output) emit(e Effect) {
	if o.waiting != nil && !o.urgent {
		panic(fmt.Sprintf("the effect %T overtakes the operation in progress", e))
	}
	o.effects = append(o.effects, e)
}

func (o *output) takeEffects() []Effect {
	effects := o.effects
	o.effects = nil
	return effects
}

// await starts an operation, and calls done with its outcome.
func (o *output) await(op Operation, done func(Done)) {
	o.emit(op)
	o.waiting = done
}

// then runs steps in order, each as soon as no operation is in progress.
func (o *output) then(steps ...func()) {
	for _, step := range steps {
		switch {
		case o.abandoned:
			return
		case o.waiting != nil:
			o.steps = append(o.steps, step)
		default:
			step()
		}
	}
}

// finish continues the sequence after an operation.
func (o *output) finish(outcome Done) {
	done, rest := o.waiting, o.steps
	o.waiting, o.steps = nil, nil
	done(outcome)
	o.then(rest...)
}

// interrupt runs code whose effects may overtake the operation in progress.
func (o *output) interrupt(run func()) {
	o.urgent = true
	run()
	o.urgent = false
}

// busy reports whether a new event must be postponed.
func (o *output) busy() bool { return o.waiting != nil || len(o.postponed) > 0 }

func (o *output) scheduleNext() {
	if o.waiting == nil && len(o.postponed) > 0 {
		o.emit(Send{Self, nextEvent{}})
	}
}

func (o *output) takePostponed() Event {
	event := o.postponed[0]
	o.postponed[0] = nil
	o.postponed = o.postponed[1:]
	return event
}

// onDisk starts a task of the disk actor, which owns the data until the task is done. It may wait.
func (m *Machine) onDisk(task Task, done func(Done)) {
	data := m.data
	m.data = nil
	m.await(Disk{Task: task, Data: data}, func(outcome Done) {
		m.data = outcome.Data
		done(outcome)
	})
}

// mustOnDisk is like onDisk, but halts instead of calling done if the task fails. It may wait.
func (m *Machine) mustOnDisk(task Task, done func(Done)) {
	m.onDisk(task, func(outcome Done) {
		if outcome.Err != nil {
			m.halt(outcome.Err)
			return
		}
		done(outcome)
	})
}

// tryOnDisk runs a task whose failure is only logged, with the given message. It may wait.
func (m *Machine) tryOnDisk(task Task, failure string) {
	m.onDisk(task, func(outcome Done) {
		if outcome.Err != nil {
			m.log(Error, failure, "error", outcome.Err)
		}
	})
}

// ignore is the continuation of a task that has no result.
func ignore(Done) {}
