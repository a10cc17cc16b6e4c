package status

import (
	"fmt"
	"math"
	"strings"

	"github.com/troupekeeper/troupe/actors/stage"
	"github.com/troupekeeper/troupe/messages/text"
	"github.com/troupekeeper/troupe/persistence/tree"
	"github.com/troupekeeper/troupe/server/feature"
	"github.com/troupekeeper/troupe/server/internal/access"
)

// The findings in this file are about nodes that approach a limit of ZooKeeper's clients. They are notes, because the ensemble itself is
// healthy. All members have the same tree, so the queried server reads its own, and no path is sent between members.

const (
	// maxOutliers is the number of nodes that a report names for each kind of finding.
	maxOutliers = 5
	hiddenNode  = "a node that an ACL hides"
)

// outlierKinds describes each kind of finding. The first slash in a text must belong to the node's path.
var outlierKinds = []struct {
	code string
	all  func(*tree.Tree) []tree.Outlier
	text func(n tree.Node, path string, k *stage.Keeper) string // empty if the node is not affected
	rest string                                                 // describes the nodes that are not named
}{
	{LargeValue, (*tree.Tree).LargeValues, valueText, "a value near or above the clients' limit of 1 MiB"},
	{LongChildList, (*tree.Tree).LongLists, listText, "a list of children near or above the clients' limit of 1 MiB"},
	{HighSequence, (*tree.Tree).HighCounts, sequenceText, "a sequence number near or above 2^31"},
}

// outliers returns the findings about the nodes in this server's tree. There are none while the server is not serving.
func (c *Collector) outliers() (found []Finding) {
	c.readTree(func(t *tree.Tree) {
		found = fullQuotas(t)
		for _, kind := range outlierKinds {
			all := kind.all(t)
			for _, o := range all[:min(len(all), maxOutliers)] {
				path := o.Node.Path()
				text := kind.text(o.Node, path, c.from.Keeper)
				found = append(found, Finding{Code: kind.code, Severity: Note, Text: text, Next: feature.KindOf(kind.code).Next, Path: path})
			}
			if more := len(all) - maxOutliers; more > 0 {
				text := fmt.Sprintf("%d nodes have %s; only the first %d are listed", len(all), kind.rest, maxOutliers)
				found = append(found, Finding{Code: kind.code, Severity: Note, Text: text, Next: feature.KindOf(kind.code).Next})
			}
		}
	})
	return found
}

// NodeWarnings returns the texts of the findings about one node. The caller must have checked that its user may read the node.
func (c *Collector) NodeWarnings(path string) (texts []string) {
	c.readTree(func(t *tree.Tree) {
		n, ok := t.LookupString(path)
		if !ok {
			return
		}
		for _, kind := range outlierKinds {
			if text := kind.text(n, path, c.from.Keeper); text != "" {
				texts = append(texts, text)
			}
		}
	})
	return texts
}

func (c *Collector) readTree(f func(*tree.Tree)) {
	if v := c.env.View(); v != nil {
		v.Tree.Read(f)
	}
}

// redactPaths returns a copy of the findings without the paths of nodes that the caller may not read.
func redactPaths(findings []Finding, visible *access.Filter) []Finding {
	shown := make([]Finding, len(findings))
	for i, f := range findings {
		if f.Path != "" && !visible.Value(f.Path, nil) {
			f.Text, f.Path = strings.Replace(f.Text, f.Path, hiddenNode, 1), ""
		}
		shown[i] = f
	}
	return shown
}

func valueText(n tree.Node, path string, k *stage.Keeper) string {
	size := int64(n.DataLength())
	if size < tree.LargeReply {
		return ""
	}
	return fmt.Sprintf("the value of %s has %s, %s: split the value or store it elsewhere%s",
		path, exactSize(size), againstLimit(size+tree.ReplyOverhead, k), orRaiseLimit)
}

func listText(n tree.Node, path string, k *stage.Keeper) string {
	size := n.ListReplySize()
	if size < tree.LargeReply {
		return ""
	}
	return fmt.Sprintf("listing the %d children of %s takes %s, %s: delete children or spread them over several parents%s",
		n.NumChildren(), path, exactSize(size), againstLimit(size, k), orRaiseLimit)
}

const orRaiseLimit = ", or raise jute.maxbuffer in those clients"

func exactSize(bytes int64) string {
	return fmt.Sprintf("%s (%d bytes)", text.FormatSize(bytes), bytes)
}

// againstLimit compares the size of a reply with the clients' limit.
func againstLimit(reply int64, k *stage.Keeper) string {
	text := "close to the 1 MiB that ZooKeeper's Java clients can read by default"
	if reply > tree.ClientReplyLimit {
		text = "so the reply exceeds the 1 MiB that ZooKeeper's Java clients can read by default"
	}
	if k.Enabled() {
		text += " (ClickHouse is not affected)"
	}
	return text
}

func sequenceText(n tree.Node, path string, k *stage.Keeper) string {
	const (
		recreate = "delete and recreate the node while it has no children"
		enable   = "set keeper.compatible=true on every member"
		clients  = "ClickHouse accepts larger numbers, but ZooKeeper clients that parse them as 32 bits fail"
	)
	var state string
	switch next := n.Creates(); {
	case next < 0:
		state = "because its counter has overflowed: " + recreate
	case next < tree.HighCreates:
		return ""
	case k.Ready() && next > math.MaxInt32:
		state = "beyond 2^31; " + clients + ": if such clients use the node, " + recreate
	case k.Ready():
		state = "close to 2^31, and will continue beyond it; " + clients + ": if such clients use the node, " + recreate
	case next > math.MaxInt32:
		state = "beyond 2^31, so sequential creates are refused: " + enable + ", or " + recreate
	case next == math.MaxInt32:
		state = "the last one below 2^31, so numbers now repeat or are negative: " + recreate + ", or " + enable
	default:
		state = "close to 2^31, where numbers repeat or become negative: " + recreate + ", or " + enable
	}
	return fmt.Sprintf("the next sequence number of %s is %d, %s", path, n.Creates(), state)
}
