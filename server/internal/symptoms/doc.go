// Package symptoms is the feature that adds two common causes of client errors to the status: connection limits and repeated
// elections. Each finding disappears by itself after its cause has ended.
package symptoms
