package roster

import (
	"testing"

	"github.com/troupekeeper/troupe/cluster/quorum"
	"github.com/troupekeeper/troupe/messages"
)

// disks has the credentials of the servers 1 to 3. A nil element is a server whose credentials were not recorded.
type disks [3]*messages.Credentials

var (
	emptyDisk = &messages.Credentials{Directory: 99, Empty: true}
	// soleDisk is the directory of server 3, which was part of every quorum when it last served.
	soleDisk = &messages.Credentials{Directory: 13, Member: true, Admitted: true, Trusted: true}
)

func usedDisk(d messages.DirectoryID) *messages.Credentials {
	return &messages.Credentials{Directory: d, Member: true, Admitted: true}
}

func addressAt(host string) messages.MemberAddress {
	return messages.MemberAddress{Host: host, QuorumPort: 2888, ElectionPort: 3888}
}

// rollOf returns a roll of three voters. The roster has recorded them on the host "old", with the directories 11, 12 and 13.
func rollOf(present disks, hosts ...string) *Roll {
	roll := &Roll{Roster: ensemble(7, 100, "old", 11, 12, 13), Present: map[messages.ServerID]*messages.Credentials{}}
	for i, c := range present {
		id, at := messages.ServerID(i+1), addressAt("old")
		roll.Roster.Entries[i].Address = at.String()
		if hosts != nil {
			at.Host = hosts[i]
		}
		roll.Members.Members = append(roll.Members.Members, messages.Member{ID: id, Addresses: []messages.MemberAddress{at}})
		if c != nil {
			c = new(*c)
			c.Server = id
		}
		roll.Present[id] = c
	}
	roll.Rules = []quorum.Rule{quorum.NewMajority(roll.Members.Voters())}
	return roll
}

func wantObstacle(t *testing.T, name string, roll *Roll, want bool) {
	t.Helper()
	if obstacle := roll.Obstacle(); (obstacle != "") != want {
		t.Errorf("%s: the obstacle is %q, want one: %v", name, obstacle, want)
	}
}

func TestRollCallIsNeededWithoutAQuorumOfAdmittedDirectories(t *testing.T) {
	for name, c := range map[string]struct {
		present disks
		absent  messages.ServerID
		needed  bool
	}{
		"two are admitted":         {present: disks{usedDisk(11), usedDisk(12), emptyDisk}},
		"one is not recorded":      {present: disks{usedDisk(11), nil, emptyDisk}},
		"one is admitted":          {present: disks{usedDisk(11), emptyDisk, emptyDisk}, needed: true},
		"one of the two is absent": {present: disks{usedDisk(11), usedDisk(12), emptyDisk}, absent: 2, needed: true},
	} {
		roll := rollOf(c.present)
		delete(roll.Present, c.absent)
		if roll.Needed() != c.needed {
			t.Errorf("%s: want a roll call: %v", name, c.needed)
		}
	}
}

// Server 2 has lost its data. An acknowledged write may be missing if server 1 has lost its data too.
func TestRollCallWaitsIfAMajorityHasLostItsData(t *testing.T) {
	for name, c := range map[string]struct {
		first, third *messages.Credentials
		incomplete   []messages.ServerID
		waits        bool
	}{
		"both are empty":                     {emptyDisk, usedDisk(13), nil, true},
		"the first has lost a part":          {usedDisk(11), usedDisk(13), []messages.ServerID{1}, true},
		"the first has synchronized":         {&messages.Credentials{Directory: 98, Member: true}, usedDisk(13), nil, false},
		"the first was admitted once":        {&messages.Credentials{Directory: 98, Admitted: true}, usedDisk(13), nil, false},
		"the first is a copy":                {&messages.Credentials{Directory: 13}, usedDisk(13), nil, false},
		"the third was in every quorum":      {emptyDisk, soleDisk, nil, false},
		"it was, but has lost a part":        {emptyDisk, soleDisk, []messages.ServerID{3}, true},
		"the third is trusted, not admitted": {emptyDisk, &messages.Credentials{Directory: 13, Trusted: true}, nil, true},
		"the third is not recorded":          {emptyDisk, nil, nil, true},
	} {
		roll := rollOf(disks{c.first, emptyDisk, c.third})
		roll.Incomplete = c.incomplete
		wantObstacle(t, name, roll, c.waits)
	}
}

// Servers 1 and 2 have copies of the directory of server 3. Their former directories are a quorum if they still run somewhere.
func TestRollCallWaitsIfAWildcardMayHideAMove(t *testing.T) {
	for name, c := range map[string]struct {
		hosts    []string
		recorded string // the first server's host in the roster
		waits    bool
	}{
		"no server has moved":               {[]string{"old", "old", "old"}, "old", false},
		"a wildcard, and no known move":     {[]string{"0.0.0.0", "old", "old"}, "old", false},
		"two wildcards, and no known move":  {[]string{"::", "::", "old"}, "old", false},
		"a recorded wildcard is no move":    {[]string{"new", "0.0.0.0", "old"}, "0.0.0.0", false},
		"one has moved":                     {[]string{"old", "new", "old"}, "old", false},
		"both have moved":                   {[]string{"new", "new", "old"}, "old", true},
		"one has moved, one has a wildcard": {[]string{"0.0.0.0", "new", "old"}, "old", true},
		"that wildcard is recorded too":     {[]string{"0.0.0.0", "new", "old"}, "0.0.0.0", true},
		"the third has a wildcard":          {[]string{"new", "new", "0.0.0.0"}, "old", true},
		"all have moved":                    {[]string{"new", "new", "new"}, "old", false},
	} {
		roll := rollOf(disks{usedDisk(13), usedDisk(13), usedDisk(13)}, c.hosts...)
		roll.Roster.Entries[0].Address = addressAt(c.recorded).String()
		wantObstacle(t, name, roll, c.waits)
	}
}

// Servers 1 and 2 have new addresses. The roll call waits only if both of their former directories may still be in use.
func TestRollCallWaitsForDirectoriesThatWereLeftBehind(t *testing.T) {
	for name, c := range map[string]struct {
		recorded [2]messages.DirectoryID
		present  disks
		waits    bool
	}{
		"both have copies":               {[2]messages.DirectoryID{11, 12}, disks{usedDisk(13), usedDisk(13), usedDisk(13)}, true},
		"the third is not recorded":      {[2]messages.DirectoryID{11, 12}, disks{usedDisk(13), usedDisk(13), nil}, true},
		"the former ones were copies":    {[2]messages.DirectoryID{13, 13}, disks{usedDisk(21), usedDisk(22), usedDisk(13)}, true},
		"one has taken its own along":    {[2]messages.DirectoryID{11, 12}, disks{usedDisk(11), usedDisk(13), usedDisk(13)}, false},
		"they have swapped theirs":       {[2]messages.DirectoryID{11, 12}, disks{usedDisk(12), usedDisk(11), usedDisk(13)}, false},
		"one never had a directory":      {[2]messages.DirectoryID{0, 12}, disks{emptyDisk, usedDisk(13), usedDisk(13)}, false},
		"they were no quorum themselves": {[2]messages.DirectoryID{11, 12}, disks{usedDisk(13), usedDisk(13), soleDisk}, false},
	} {
		roll := rollOf(c.present, "new", "new", "old")
		roll.Roster.Entries[0].Directory, roll.Roster.Entries[1].Directory = c.recorded[0], c.recorded[1]
		wantObstacle(t, name, roll, c.waits)
	}
}
