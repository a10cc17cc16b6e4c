package words

import (
	"slices"

	"github.com/troupekeeper/troupe/messages"
)

// opCounters returns ZooKeeper's counters of answered requests: one for each kind of request, and their total.
func opCounters() []mntrCounter {
	var all []messages.OpCode
	kind := func(name string, bases ...messages.OpCode) mntrCounter {
		ops := slices.DeleteFunc(messages.OpCodes(), func(op messages.OpCode) bool { return !slices.Contains(bases, op.Base()) })
		all = append(all, ops...)
		return opCounter(name, ops)
	}
	list := []mntrCounter{
		kind("add_watch", messages.OpAddWatch),
		kind("check", messages.OpCheck),
		kind("check_watches", messages.OpCheckWatches),
		kind("close_session", messages.OpCloseSession),
		kind("create", messages.OpCreate),
		kind("create_session", messages.OpCreateSession),
		kind("delete", messages.OpDelete, messages.OpDeleteContainer),
		kind("exists", messages.OpExists),
		kind("get_acl", messages.OpGetACL),
		kind("get_all_children_number", messages.OpGetAllChildrenNumber),
		kind("get_children", messages.OpGetChildren),
		kind("get_data", messages.OpGetData),
		kind("get_ephemerals", messages.OpGetEphemerals),
		kind("multi", messages.OpMulti),
		kind("multi_read", messages.OpMultiRead),
		kind("ping", messages.OpPing),
		kind("reconfig", messages.OpReconfig),
		kind("remove_watches", messages.OpRemoveWatches),
		kind("set_acl", messages.OpSetACL),
		kind("set_data", messages.OpSetData),
		kind("set_watches", messages.OpSetWatches),
		kind("sync", messages.OpSync),
		kind("who_am_i", messages.OpWhoAmI),
	}
	return append(list, opCounter("total", all))
}

func opCounter(name string, ops []messages.OpCode) mntrCounter {
	return mntrCounter{"op_count_" + name, func(s mntrSources) (sum int64) {
		for _, op := range ops {
			sum += s.Ops.Of(op).Load()
		}
		return sum
	}}
}
