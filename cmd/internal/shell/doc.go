// Package shell is the command line of `troupe cli`: the verbs, options and output of ZooKeeper's zkCli, so that hands
// and scripts find what they know, and a few that it lacks.
//
// A Shell holds one session and carries out commands, which are words or a line of text. Three ways of use share it:
// OneShot (the words of the process's own command line), Script (lines from a reader, nothing echoed) and Interactive
// (a terminal with history and completion).
//
// The packages below don't know the Shell, and it joins them:
//
//	commands/  the verbs that ask servers. They need a session and a place to write to, and nothing else of the Shell
//	terminal/  what a person sees: the line editor, output that watch events don't break into, the pager
//
// The verbs here are those that change or show the Shell itself: connect, close, quit, help, version, history, redo and
// printwatches.
package shell
