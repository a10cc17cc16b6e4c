package config

import (
	"strings"
	"testing"
)

// If followZookeeper listed members of this ensemble instead of ZooKeeper's servers, the server would keep connecting to itself.
func TestFollowNamesZooKeeper(t *testing.T) {
	const members = "initLimit=5\nsyncLimit=2\nserver.1=t1:2888:3888\nserver.2=t2:2888:3888\n"
	files := map[string]string{"/d/myid": "1\n"}
	c, err := loadJoining(files, nil, members+"followZookeeper=zk1,t1:2889")
	if err != nil || c.Follow.Servers[0] != "zk1:2888" || c.Follow.ID != 101 {
		t.Errorf("%v: %+v", err, c)
	}
	_, err = loadJoining(files, nil, members+"followZookeeper=zk1,t2")
	if err == nil || !strings.Contains(err.Error(), "t2:2888 is server 2 of this ensemble") {
		t.Errorf("a member of its own: %v", err)
	}
}
