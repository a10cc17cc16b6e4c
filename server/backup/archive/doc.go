// Package archive has the state of an ensemble at any moment that backups and logs reach: the newest backup or snapshot before it, and the
// transactions behind that one.
//
// A folder of backups holds files of package persistence/backup, whatever their names are as long as they end in Suffix, and beside them
// the finished log files of all servers that have led: log/<database id>/log.<zxid>. The files of each server begin and end elsewhere, so a
// reader goes from one server's log to the next by zxid. Several ensembles may share the directory, and it may hold branches that a
// recovery abandoned. Package server/internal/lineage selects the files that lead to the present state; no others are used or removed.
//
// What must always hold: a state is given only if no transaction before it is missing. Otherwise the error says what is.
package archive
