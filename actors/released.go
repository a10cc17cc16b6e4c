package actors

import (
	"github.com/troupekeeper/troupe/actors/custom"
	"github.com/troupekeeper/troupe/actors/engine"
	"github.com/troupekeeper/troupe/messages"
)

// This file keeps the names that custom stages outside this repository were written against. Each is an alias of a name in package
// custom or engine, so a program can mix both.

// CustomStage describes a custom stage.
//
// Deprecated: use custom.Spec.
type CustomStage = custom.Spec

// CustomEnv is the environment that a custom stage is created with.
//
// Deprecated: use custom.Env.
type CustomEnv = custom.Env

// ActiveStage is a custom stage with its settings.
//
// Deprecated: use custom.Active.
type ActiveStage = custom.Active

// Stage is a custom stage.
//
// Deprecated: use custom.Stage.
type Stage = custom.Stage

// StageFunc is a stage that consists of one function.
//
// Deprecated: use custom.StageFunc.
type StageFunc = custom.StageFunc

// StageCloser is a stage that has to clean up.
//
// Deprecated: use custom.Closer.
type StageCloser = custom.Closer

// StageResumer is a stage that knows the zxid from which to resume.
//
// Deprecated: use custom.Resumer.
type StageResumer = custom.Resumer

// StageGapper is a stage that is notified of transactions that it has missed.
//
// Deprecated: use custom.Gapper.
type StageGapper = custom.Gapper

// RegisterStage makes a stage available to all servers in this process.
//
// Deprecated: use custom.Register.
func RegisterStage(s CustomStage) { custom.Register(s) }

// RegisteredStages lists the registered stages by ID.
//
// Deprecated: use custom.Registered.
func RegisteredStages() []CustomStage { return custom.Registered() }

// Item is a request, transaction or reply that a stage receives.
//
// Deprecated: use custom.Item.
type Item = custom.Item

// Change describes one node that a write affects.
//
// Deprecated: use custom.Change.
type Change = custom.Change

// Answer is the outcome of an operation that a stage has submitted.
//
// Deprecated: use custom.Answer.
type Answer = custom.Answer

// TxnChanges lists the nodes that a transaction changes.
//
// Deprecated: use custom.TxnChanges.
func TxnChanges(p *messages.Proposal) []Change { return custom.TxnChanges(p) }

// RequestChanges lists the changes that an item's request asks for.
//
// Deprecated: use custom.RequestChanges.
func RequestChanges(i *Item) []Change { return custom.RequestChanges(i) }

// StageKey is one setting of a stage.
//
// Deprecated: use custom.Key.
type StageKey = custom.Key

// KeyKind is the type of a stage's setting.
//
// Deprecated: use custom.KeyKind.
type KeyKind = custom.KeyKind

// The types of settings.
//
// Deprecated: use the constants of the same names in package custom.
const (
	KeyText   = custom.KeyText
	KeyWhole  = custom.KeyWhole
	KeyBool   = custom.KeyBool
	KeyMillis = custom.KeyMillis
	KeyWord   = custom.KeyWord
	KeyPath   = custom.KeyPath
)

// StageSettings are the values of a stage's keys.
//
// Deprecated: use custom.Settings.
type StageSettings = custom.Settings

// SettingError reports an invalid value or an unknown key.
//
// Deprecated: use custom.SettingError.
type SettingError = custom.SettingError

// Place is a hook point: the position of a custom stage in the pipeline.
//
// Deprecated: use custom.Place.
type Place = custom.Place

// The hook points.
//
// Deprecated: use the constants of the same names in package custom.
const (
	BeforeRequest  = custom.BeforeRequest
	BeforePrep     = custom.BeforePrep
	BeforeProposal = custom.BeforeProposal
	AfterCommit    = custom.AfterCommit
	BeforeReply    = custom.BeforeReply
)

// Role is a server's role in its ensemble.
//
// Deprecated: use custom.Role.
type Role = custom.Role

// The roles.
//
// Deprecated: use the constants of the same names in package custom.
const (
	RoleStandalone = custom.RoleStandalone
	RoleLeader     = custom.RoleLeader
	RoleFollower   = custom.RoleFollower
	RoleObserver   = custom.RoleObserver
	RoleReadOnly   = custom.RoleReadOnly
)

// FailurePolicy determines what happens to items while a stage cannot handle them.
//
// Deprecated: use custom.FailurePolicy.
type FailurePolicy = custom.FailurePolicy

// The failure policies.
//
// Deprecated: use the constants of the same names in package custom.
const (
	Refuse = custom.Refuse
	PassOn = custom.PassOn
)

// FailureClass determines what happens when a stage fails.
//
// Deprecated: use custom.Class.
type FailureClass = custom.Class

// The failure classes. A custom stage is Rebuildable or Ordered.
//
// Deprecated: use the constants of the same names in package custom, or in package engine for Private and Resumable.
const (
	Private     = engine.Private
	Rebuildable = engine.Rebuildable
	Resumable   = engine.Resumable
	Ordered     = engine.Ordered
)

// Clock is the source of time.
//
// Deprecated: use engine.Clock.
type Clock = engine.Clock

// Timer is a pending call of Clock.After.
//
// Deprecated: use engine.Timer.
type Timer = engine.Timer

// Counter is a metric that a stage increments.
//
// Deprecated: use engine.Counter.
type Counter = engine.Counter

// StageBoard holds the status of all custom stages of a server.
//
// Deprecated: use custom.Board.
type StageBoard = custom.Board

// StageStats holds the statistics of one stage on one server.
//
// Deprecated: use custom.Stats.
type StageStats = custom.Stats

// StageStatus is the state of a stage at one moment.
//
// Deprecated: use custom.Status.
type StageStatus = custom.Status

// Limits of a stage.
//
// Deprecated: use custom.DefaultLimit and custom.MostHeld.
const (
	StageLimit = custom.DefaultLimit
	StageHolds = custom.MostHeld
)

// Errors that a stage may get from its environment.
//
// Deprecated: use custom.ErrNoHistory, custom.ErrLogBehind and custom.ErrSession.
var (
	ErrNoHistory    = custom.ErrNoHistory
	ErrLogBehind    = custom.ErrLogBehind
	ErrStageSession = custom.ErrSession
)
