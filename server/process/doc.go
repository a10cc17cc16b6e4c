// Package process defines the command line that starts a server: the flags of troupe serve, and the start commands of ZooKeeper's
// container images. Applications call cmd.Main and do not need this package.
package process
