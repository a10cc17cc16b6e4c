// Package putback restores nodes into a running ensemble with their data, ACLs and timestamps, either from a deleted subtree or from a
// backup. The version and sequence counters of restored nodes are set higher than any value that a client can have seen. Sessions and
// their ephemeral nodes are kept, and watches fire as for any other change.
//
// Each node is written by a separate request, parents first, with several requests in flight. Clients are therefore served throughout.
// An interrupted restore resumes when it is run again, because nodes that are already correct are skipped.
package putback
