package zab

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
	"github.com/troupekeeper/troupe/messages/jute"
)

// The encoding of a Completion has no field for a stage's rejection, and 0.7 closes a link on an unknown message. The leader therefore
// sends the rejection in an additional completion, the carrier, directly after the completion that it belongs to. A carrier has no request
// id and no error, and its Results hold the rejection record, one byte each. Every release discards a completion without a request id, so
// the leader does not need to know which release a learner runs.

func hasRejection(c messages.Completion) bool { return c.Rejection != nil }

func isCarrier(c messages.Completion) bool {
	return c.Ticket == 0 && c.Err == messages.ErrOK && len(c.Results) > 0
}

// addCarriers returns m with a carrier for each rejection.
func addCarriers(m *messages.RemoteCompletions) *messages.RemoteCompletions {
	if !slices.ContainsFunc(m.Items, hasRejection) {
		return m
	}
	items := make([]messages.Completion, 0, 2*len(m.Items))
	for _, c := range m.Items {
		items = append(items, c)
		if c.Rejection == nil {
			continue
		}
		record := jute.AppendRejection(nil, c.Rejection)
		carrier := messages.Completion{Origin: c.Origin, After: c.After, Results: make([]messages.ErrCode, len(record))}
		for i, b := range record {
			carrier.Results[i] = messages.ErrCode(b)
		}
		items = append(items, carrier)
	}
	return &messages.RemoteCompletions{Server: m.Server, Items: items}
}

// mergeCarriers reverses addCarriers.
func mergeCarriers(items []messages.Completion) []messages.Completion {
	if !slices.ContainsFunc(items, isCarrier) {
		return items
	}
	merged := make([]messages.Completion, 0, len(items))
	for _, c := range items {
		switch {
		case !isCarrier(c):
			merged = append(merged, c)
		case len(merged) > 0:
			record := make([]byte, len(c.Results))
			for i, code := range c.Results {
				record[i] = byte(code)
			}
			merged[len(merged)-1].Rejection = jute.DecodeRejection(record)
		}
	}
	return merged
}
