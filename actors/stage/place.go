package stage

import (
	"github.com/asynkron/protoactor-go/actor"

	"github.com/troupekeeper/troupe/messages"
)

// Custom is a custom stage as the pipeline sees it. custom.Active implements it.
type Custom interface {
	StageID() string // unique within a server
	StagePlace() Place
	RunsOn(r Role) bool // reports whether the stage runs in this role
	// Wrapper returns the constructor of the actor that sits between the pipeline and the stage. `index` is the stage's position among the
	// stages at its hook point.
	Wrapper(index int) func(env *Env) actor.Actor
	// FirstRequests returns the writes that a new leader must pass to prep before those of any client.
	FirstRequests(env *Env) []messages.Request
}

// Place is a hook point: the position of a custom stage in the pipeline.
type Place uint8

// The hook points, in the order in which a request passes them. Package custom documents what each one receives.
const (
	BeforeRequest Place = iota + 1
	BeforePrep
	BeforeProposal
	AfterCommit
	BeforeReply
	Service // no hook point
)

// String returns the name used in log messages and in the output of the stages command.
func (p Place) String() string { return placeNames[p] }

var placeNames = map[Place]string{
	BeforeRequest: "before-request", BeforePrep: "before-prep",
	BeforeProposal: "before-proposal", AfterCommit: "after-commit", BeforeReply: "before-reply", Service: "service",
}
