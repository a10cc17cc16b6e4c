package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestSharedSettings(t *testing.T) {
	shared := func(dir, text string) map[string]string {
		c, _, err := load(sources{path: dir + "/zoo.cfg", readFile: memoryFiles{}.read,
			text: []byte("paths.relativeTo=config\ndataDir=./data\nclientPort=2181\njoin=b\nbackup.dir=./backups\n" + text)})
		if err != nil {
			t.Fatal(err)
		}
		return c.SharedSettings()
	}
	first := shared("/one", "4lw.commands.whitelist=ruok,mntr")
	const limit = "stage.audit.limit"
	if a, b := shared("/one", "audit.enable=true"), shared("/one", "audit.enable=true\n"+limit+"=7s"); a[limit] == b[limit] {
		t.Errorf("%s is not compared: %q", limit, a[limit])
	}
	for text, want := range map[string]string{
		"backup.dir=backups/\n4lw.commands.whitelist=mntr, ruok": "",
		"clientPort=1\nclientPortAddress=10.0.0.2\nadmin.serverAddress=10.0.0.2\nmetricsProvider.httpHost=10.0.0.2\ndataLogDir=/log\n" +
			"log.level=debug\nlog.file=x\nmaxTreeMemory=1GiB\nkeeper.availabilityZone=b\nmyid=2\njoin=a\npeerType=observer": "",
		"sasl.users=amy\nsasl.passwords=hunter2\nssl.keyStore.password=hunter2\njoin.token=hunter2hunter2hunter2": "",
		"backup.dir=/var/lib/troupe/backups":                                 "",
		"quorum.auth.server.users=amy\nquorum.auth.server.passwords=hunter2": "quorum.auth.server.users",
		"backup.dir=/share\nbackup.keep=3":                                   "backup.dir backup.keep",
		"actors.encoding=msgpack":                                            "",
		"stages=audit":                                                       "audit.enable",
		"maxClientCnxns=1":                                                   "maxClientCnxns",
	} {
		second := shared("/two", "4lw.commands.whitelist=ruok,mntr\n"+text)
		differing := slices.DeleteFunc(slices.Sorted(maps.Keys(first)), func(key string) bool { return first[key] == second[key] })
		if got := strings.Join(differing, " "); got != want || strings.Contains(fmt.Sprint(second), "hunter2") {
			t.Errorf("%q: the differences are %q, want %q, or a secret is shown", text, got, want)
		}
	}
}
