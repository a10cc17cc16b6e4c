// Package jaas parses Java's JAAS login configuration files, which hold the user names, passwords and keytab paths of ZooKeeper servers
// and clients.
//
// Any file that Java accepts has the same meaning here. Errors never quote text from the file that could be a password.
package jaas
