// Package feature is the contract between a server and its features. It imports none of them. It also has the catalog of findings, from
// which the manual's reference is generated, and runs recurring work (StartTask). Each task is a supervised actor with its own event loop,
// so it may block. Its timer uses the runtime's clock, and a panic aborts only the current run.
//
// A feature is a subpackage with a function that starts it. The list in server/features.go calls that function:
//
//	func Start(env *feature.Env) feature.Parts
//
// Whatever a feature needs besides the Env, including other features, is a further argument. A feature that others use has a constructor
// New and a method Start. Features stop in the reverse order of their start.
//
// A route is declared once, as an adminport.Endpoint. The feature passes it to Env.Handle, and its command to adminport.Port.Call.
package feature
