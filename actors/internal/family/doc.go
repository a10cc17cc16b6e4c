// Package family runs an actor that a user has written, together with all its descendants, so that none of them can harm the server.
// A History keeps the last messages of a stage for its log and the test kit.
//
// The root of a family is not a child of any server actor, because the library makes a parent wait until its children have stopped. Its
// parent is a guardian that only reports failures. Every descendant gets the server's mailbox, whatever its props specify.
//
// Invariants:
//
//   - No member runs on a shared loop, so a member that blocks delays only its own messages. With a test's dispatcher, all members run
//     on that dispatcher.
//   - The number of members, and the number of waiting messages and timers, are limited. A family that exceeds a limit fails.
//   - The root is never restarted. If it panics, escalates or stops, the family fails, and the owner creates a new family.
//   - After Stop, every member stops unless it is blocked. Stop itself never waits.
package family
