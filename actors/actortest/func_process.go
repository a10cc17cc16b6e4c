package actortest

import "github.com/asynkron/protoactor-go/actor"

// Hearer is an actor process that wraps a function. The function is called synchronously with each message sent to the process, so a
// test can inspect the sender's state at the moment of sending.
type Hearer func(msg any)

// At registers h under the given name and returns its address.
func (h Hearer) At(system *actor.ActorSystem, name string) *actor.PID {
	pid, added := system.ProcessRegistry.Add(h, name)
	if !added {
		panic("duplicate process name " + name)
	}
	return pid
}

// SendUserMessage implements actor.Process.
func (h Hearer) SendUserMessage(_ *actor.PID, msg any) { h(msg) }

// SendSystemMessage implements actor.Process.
func (h Hearer) SendSystemMessage(*actor.PID, any) {}

// Stop implements actor.Process.
func (h Hearer) Stop(*actor.PID) {}
