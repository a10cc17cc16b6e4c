package status

import "strings"

// The ids of the nodes on the path of requests. They are the kinds of the actors.
const (
	nodeConnection = "connection"
	nodeRequest    = "request"
	nodePrep       = "prep"
	nodeProposal   = "proposal"
	nodeSync       = "sync"
	nodeLeader     = "leader"
	nodeLearner    = "learner"
	nodeZooKeeper  = "zookeeper"
	nodeCommit     = "commit"
	nodeFinal      = "final"
	kindHandler    = "learnerhandler"

	// These are followed by the id of a stage.
	wrapperPrefix  = "stage-"
	userPrefix     = "stage." // the user's own actor
	childrenSuffix = "/children"
)

// The values of ActorNode.Kind.
const (
	kindPipeline    = "pipeline"
	kindConnections = "connections"
	kindStage       = "stage"
	kindConsumer    = "consumer"
	kindReplication = "replication"
	kindSupport     = "support"
)

// The values of ActorTree.OnFailure. See the section on supervision in actors/DESIGN.md.
const (
	rebuilds  = "the pipeline is rebuilt"
	restarts  = "it restarts"
	resumes   = "it continues with its next message"
	stops     = "it stops, and the other side reconnects"
	exits     = "the process exits"
	reelects  = "the member looks for a leader again"
	failsCall = "it stops, and its task fails"

	orderedStageFails = "the stage restarts if a request was the cause; otherwise the pipeline is rebuilt"
)

// actorKind describes a kind of actor to people.
type actorKind struct {
	label, kind string
	group       bool
	onFailure   string
	about       string
}

var actorKinds = map[string]actorKind{
	nodeConnection: {"connections", kindConnections, true, stops, "Read the requests of clients, answer simple reads, and write replies."},
	nodeRequest:    {"request", kindPipeline, false, rebuilds, "Assigns request ids, throttles requests, and routes writes to prep."},
	nodePrep:       {"prep", kindPipeline, false, rebuilds, "Validates writes and turns them into transactions."},
	nodeProposal:   {"proposal", kindPipeline, false, rebuilds, "Passes transactions to the log and to the leader actor."},
	nodeSync:       {"sync (disk)", kindPipeline, false, rebuilds, "Writes transactions to the log and waits for the fsync."},
	nodeCommit:     {"commit", kindPipeline, false, rebuilds, "Matches committed transactions with the requests that wait for them."},
	nodeFinal:      {"final", kindPipeline, false, rebuilds, "Applies transactions, fires watches, and answers reads."},
	nodeLeader:     {"leader", kindReplication, false, reelects, "Broadcasts proposals and commits them when a quorum has logged them."},
	nodeLearner:    {"learner", kindReplication, false, reelects, "Forwards writes to the leader and receives its proposals and commits."},
	kindHandler:    {"learner handler", kindReplication, false, stops, "Sends proposals to one member and receives its acks and writes."},
	nodeZooKeeper:  {"ZooKeeper observer", kindReplication, false, reelects, "Follows the leader of a ZooKeeper ensemble."},

	"standalone":    {"standalone", kindSupport, false, exits, "Recovers the data from disk and supervises the pipeline."},
	"peer":          {"peer", kindSupport, false, exits, "Manages this member's role and supervises the pipeline."},
	"listener":      {"listeners", kindSupport, true, restarts, "Accept the connections of clients."},
	"sasl":          {"SASL steps", kindSupport, true, failsCall, "Authenticate one client each."},
	"sessions":      {"session tracker", kindSupport, false, restarts, "Tracks the activity of sessions, so that silent ones expire."},
	"localsessions": {"local session tracker", kindSupport, false, restarts, "Expires the sessions that only this server knows."},
	"bucket":        {"expiry buckets", kindSupport, true, restarts, "Hold the sessions that expire at the same tick."},
	"snapshotter":   {"snapshotter", kindSupport, false, restarts, "Writes snapshots and purges old files."},
	"diskmonitor":   {"disk monitor", kindSupport, false, restarts, "Measures the age of the disk operations in progress."},
	"peerdisk":      {"peer's disk actor", kindSupport, false, exits, "Loads the data and writes the small files for the peer."},
	"epochpreparer": {"epoch preparer", kindSupport, false, resumes, "Writes the files for the next election in advance."},
	"sweeper":       {"sweeper", kindSupport, false, restarts, "Deletes empty containers and expired TTL nodes."},
	"commands":      {"four-letter words", kindSupport, false, restarts, "Answers four-letter words."},
	"election":      {"election", kindSupport, false, restarts, "Elects the leader."},
	"electionpeer":  {"election peers", kindSupport, true, stops, "Exchange votes with one member each."},
	"peerlistener":  {"member listeners", kindSupport, true, resumes, "Accept the connections of other members."},
	"link":          {"links", kindSupport, true, stops, "Carry the messages of one connection to another member each."},
	"syncsender":    {"sync senders", kindSupport, true, stops, "Send a snapshot or missed transactions to one member each."},
	"calls":         {"call dispatcher", kindSupport, false, restarts, "Starts the calls between members, such as status requests."},
	"call":          {"calls", kindSupport, true, failsCall, "Carry one call between members each."},

	"zookeeper-connection": {"ZooKeeper connections", kindSupport, true, stops, "Connect to one ZooKeeper server each."},
}

// describeKind returns the description of a kind of actor. The kinds without an entry in actorKinds are periodic tasks.
func describeKind(kind string) actorKind {
	if k, ok := actorKinds[kind]; ok {
		return k
	}
	if id, ok := strings.CutPrefix(kind, wrapperPrefix); ok {
		return actorKind{id, kindStage, false, "the stage restarts", "Runs the stage " + id + "."}
	}
	id, user := strings.CutPrefix(kind, userPrefix)
	if !user {
		return actorKind{kind, kindSupport, false, resumes, "Runs a periodic background task."}
	}
	if id, ok := strings.CutSuffix(id, childrenSuffix); ok {
		return actorKind{id + " children", kindSupport, true, "its parent decides", "Were spawned by the actor of the stage " + id + "."}
	}
	return actorKind{id + " actor", kindSupport, false, "the stage restarts", "Is the actor that the stage " + id + " defines."}
}
