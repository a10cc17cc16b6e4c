// Package neighbor measures a quiet client while other connections flood the same server.
//
// A server cannot look fast by failing. A failed request of the quiet client counts as slow as the reply timeout. The flood replaces its
// lost connections, and continues until the quiet client has its last reply. Every request is awaited until it completes or times out.
package neighbor
