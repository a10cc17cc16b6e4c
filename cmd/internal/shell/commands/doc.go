// Package commands implements the shell commands that send requests to servers, with the same options, output and errors as ZooKeeper's
// zkCli.
//
// A command receives an Env, which holds the session and the output writers, and its arguments, which Command.Parse parses. It writes
// text or JSON to Env.Out and returns an error that Explain translates into zkCli's wording. Commands keep no state between runs and do
// not depend on the shell, so the prompt, scripts and tests all run them in the same way.
//
// Related commands share a file:
//
//	write.go delete.go            create, set; delete, deleteall
//	export.go import.go copy.go   export; import; copy, move (shared code is in transfer.go and plan.go)
//	read.go list.go               get, stat, sync; ls, getAllChildrenNumber, getEphemerals
//	watches.go follow.go          addWatch, removewatches; watch
//	acl.go aclbelow.go edit.go    getAcl, setAcl, addauth, whoami; setAcl -R; edit
//	quota.go quotanode.go         setquota, listquota, delquota; the nodes that store quotas
//	ensemble.go admin.go          config, reconfig, leader, move-leader; the admin client that the last two use
//	multi.go listlong.go          multi; ls -l
//	operator.go                   status, history and undelete, which run the operator commands
//	wildcard.go                   * in the paths of reading commands
//	walk.go                       visits a subtree with many requests in flight
//	options.go data.go            argument parsing; data from a file or standard input
//	format.go json.go             output formats
//	errors.go denied.go           error messages and hints
package commands
